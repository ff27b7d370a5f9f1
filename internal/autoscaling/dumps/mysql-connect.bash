set -eo pipefail
client=mysql
export MYSQL_PWD=$MYSQL_ROOT_PASSWORD
[ -z "$MYSQL_ROOT_PASSWORD_FILE" ] || MYSQL_PWD=$(<"$MYSQL_ROOT_PASSWORD_FILE")
if type mariadb &>/dev/null; then
  client=mariadb
  MYSQL_PWD=${MARIADB_ROOT_PASSWORD:-$MYSQL_PWD}
  [ -z "$MARIADB_ROOT_PASSWORD_FILE" ] || MYSQL_PWD=$(<"$MARIADB_ROOT_PASSWORD_FILE")
fi
login=(--user=root --host=localhost --protocol=socket --default-character-set=utf8mb4 --max-allowed-packet=1G)
sql() { $client "${login[@]}" --batch --raw --skip-column-names --binary-mode --comments "$@"; }
# The temporary server of the first start has no network.
until answer=$(sql -e "SELECT IF(@@skip_networking, 'no TCP', 'ready')" 2>&1) && [[ $answer = *ready ]]; do
  ((SECONDS < 30)) || { echo "cannot use the server as root: $answer" >&2; exit 1; }
  sleep 0.2
done
