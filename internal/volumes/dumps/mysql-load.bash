# Strict mode refuses tables that an earlier version has created, such as those with wide rows or ROW_FORMAT=FIXED.
prepare_server() { sql -e 'SET GLOBAL innodb_strict_mode = OFF'; }

is_whole() { [ "$1" = 'USE mysql;' ]; }

# Prints statements that give each user who can log in with one of the secrets that password again.
print_kept_passwords() {
  local user secret
  echo "SET sql_log_bin = OFF, sql_mode = '';"
  sql -e "SELECT DISTINCT user FROM mysql.user WHERE authentication_string <> '' AND user NOT RLIKE '^(root|mysql([.].*)?)$'" |
    while IFS= read -r user; do
      for secret in "${secrets[@]}"; do
        MYSQL_PWD=$secret sql --user="$user" 2>/dev/null <<<"SELECT CONCAT('ALTER USER IF EXISTS ',
          QUOTE(CONVERT(0x$(hex "$user") USING utf8mb4)), '@', QUOTE(SUBSTRING_INDEX(CURRENT_USER(), '@', -1)),
          ' IDENTIFIED BY ', QUOTE(CONVERT(0x$(hex "$secret") USING utf8mb4)), ';')" || true
      done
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

# The client also prints the statements, with their rows. The codes from 2000 to 2999 are those of the connection.
print_errors() {
  local line status=0
  while IFS= read -r line; do
    [[ $line != ERROR[\ :]* ]] || printf '%s\n' "$line"
    [[ $line != 'ERROR 2'???' '* ]] || status=1
  done
  return $status
}

restore_leniently() {
  [ $client = mysql ] || sql -e 'SET GLOBAL check_constraint_checks = OFF'
  login+=(--force --skip-reconnect)
  # After a USE that fails, the tables would replace those of the previous database.
  # Some clients exit with 1 although they have gone on.
  LC_ALL=C sed -E '/^USE `.*`;$/ { h; s/^USE/CREATE DATABASE IF NOT EXISTS/; G; }' |
    { restore || [ $? = 1 ]; } 2>&1 >/dev/null | print_errors >&2
}
