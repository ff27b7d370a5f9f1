dump=(mysqldump --loose-set-gtid-purged=OFF)
[ $client = mysql ] || dump=(mariadb-dump)
dump+=("${login[@]}" --hex-blob)
tables() { sql -e "SELECT table_name FROM information_schema.tables WHERE table_type <> 'VIEW' AND $1"; }
# Accounts are rows without their tables, so that a later version can load them. root stays that of the target.
users=$(tables "table_schema = 'mysql' AND table_name IN ('user', 'global_priv')")
grants=$(tables "table_schema = 'mysql' AND table_name RLIKE '^db$|s_priv$|role|^global_grants$'")
rows=(--single-transaction --no-create-info --complete-insert --replace mysql)
echo 'USE mysql;'
"${dump[@]}" --where="user <> 'root' OR host NOT IN ('localhost', '%')" "${rows[@]}" $users
"${dump[@]}" "${rows[@]}" $grants
echo 'FLUSH PRIVILEGES;'
own="NOT RLIKE '^(mysql|sys|information_schema|performance_schema|#mysql50#.*)$'"
names=$(sql -e "SELECT schema_name FROM information_schema.schemata WHERE schema_name $own")
[ -n "$names" ] || exit 0
mapfile -t databases <<<"$names"
# Tables without transactions are consistent only under a lock.
unsafe=$(tables "table_schema $own AND engine NOT IN ('InnoDB', 'MEMORY')")
isolation=--single-transaction
[ -z "$unsafe" ] || isolation=--lock-all-tables
[ $client = mysql ] || dump+=(--loose-dump-history)
exec "${dump[@]}" $isolation --routines --events --add-drop-database --databases -- "${databases[@]}"
