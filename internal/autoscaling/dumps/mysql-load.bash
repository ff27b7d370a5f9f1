# Strict mode refuses tables that an earlier version has created, such as those with wide rows or ROW_FORMAT=FIXED.
# The limits that suit the service's clients would end a load that is slow, or waits for the repository.
prepare_server() {
  sql -e 'SET GLOBAL innodb_strict_mode = OFF, GLOBAL wait_timeout = 86400'
  [ $client = mysql ] || sql -e 'SET GLOBAL max_statement_time = 0, GLOBAL strict_password_validation = OFF'
}

# The load is the only client. Under a lock, MariaDB may refuse the rows of a table whose default uses a sequence.
prepare_dump() { LC_ALL=C sed -E 's/^LOCK TABLES `.*` WRITE;$//; s/^UNLOCK TABLES;$/& COMMIT;/'; }

is_whole() { [ "$1" = 'USE mysql;' ]; }

# Prints statements that give each account whose password is one of the secrets that password again. An account may
# require another host or TLS, so the login is that of a local one with the same hash.
print_kept_passwords() {
  local session="SET sql_log_bin = OFF, sql_mode = ''" name="CONCAT(QUOTE(user), '@', QUOTE(host))" account secret
  local probe=as_password_probe
  echo "$session;"
  sql -e "SELECT HEX($name) FROM mysql.user WHERE authentication_string <> '' AND user NOT RLIKE '^(root|mysql([.].*)?)$'" |
    while read -r account; do
      sql -e "SELECT 'CREATE USER $probe@localhost IDENTIFIED WITH', plugin, 'AS', QUOTE(authentication_string)
        FROM mysql.user WHERE HEX($name) = '$account'" | sql --init-command="$session" 2>/dev/null || continue
      for secret in "${secrets[@]}"; do
        MYSQL_PWD=$secret sql --user=$probe 2>/dev/null <<<"SELECT 'ALTER USER IF EXISTS', CONVERT(0x$account USING utf8mb4),
          'IDENTIFIED BY', QUOTE(CONVERT(0x$(hex "$secret") USING utf8mb4)), ';'" || true
      done
      sql -e "$session; DROP USER $probe@localhost"
    done
}

# The users of the image's variables stay, and so do the accounts of the server and of the image's health check.
empty_server() {
  local kept="'root', 'mysql', 'mariadb.sys', 'healthcheck', 'PUBLIC'" variable file user
  for variable in MYSQL_USER MARIADB_USER MARIADB_REPLICATION_USER; do
    file=${variable}_FILE
    user=${!variable}
    [ -z "${!file}" ] || user=$(<"${!file}")
    [ -z "$user" ] || kept+=", '$user'"
  done
  sql -e "SELECT CONCAT('DROP DATABASE \`', REPLACE(schema_name, '\`', '\`\`'), '\`;') FROM information_schema.schemata
      WHERE schema_name NOT RLIKE '^(mysql|sys|information_schema|performance_schema|#mysql50#.*)$';
    SELECT IF(host = '', CONCAT('DROP ROLE ', QUOTE(user), ';'), CONCAT('DROP USER ', QUOTE(user), '@', QUOTE(host), ';'))
      FROM mysql.user WHERE user NOT IN ($kept) AND user NOT LIKE 'mysql.%'" |
    sql --init-command='SET sql_log_bin = OFF, foreign_key_checks = OFF'
}

# The client also prints the statements, with their rows. An error that is not the statement's fails the load, since
# another one could bring back more. It comes last, where the node looks for the cause.
print_errors() {
  local storage='3|1021|1026|1030|1114|1180' memory='5|1037|1041' connection='2[0-9]{3}' line fatal=
  while IFS= read -r line; do
    if [[ $line =~ ^ERROR\ ($storage|$memory|$connection)\  ]]; then
      fatal=${fatal:-$line}
    elif [[ $line = ERROR[\ :]* ]]; then
      printf '%s\n' "$line"
    fi
  done
  [ -z "$fatal" ] || { printf '%s\n' "$fatal"; return 1; }
}

restore_leniently() {
  [ $client = mysql ] || sql -e 'SET GLOBAL check_constraint_checks = OFF'
  sql -e 'SET GLOBAL max_heap_table_size = GREATEST(@@max_heap_table_size, 1 << 32)' # or a MEMORY table may be full too
  login+=(--force --skip-reconnect)
  # After a USE that fails, the tables would replace those of the previous database.
  # Some clients exit with 1 although they have gone on.
  LC_ALL=C sed -E '/^USE `.*`;$/ { h; s/^USE/CREATE DATABASE IF NOT EXISTS/; G; }' |
    { restore || [ $? = 1 ]; } 2>&1 >/dev/null | print_errors >&2
}
