set -eo pipefail
[ -z "$POSTGRES_USER_FILE" ] || POSTGRES_USER=$(<"$POSTGRES_USER_FILE")
[ -z "$POSTGRES_PASSWORD_FILE" ] || POSTGRES_PASSWORD=$(<"$POSTGRES_PASSWORD_FILE")
export PGUSER=${POSTGRES_USER:-postgres} PGPASSWORD=$POSTGRES_PASSWORD PGDATABASE=postgres
unset PGHOSTADDR PGSERVICE PGOPTIONS
ready() {
  mapfile -t server <"$PGDATA/postmaster.pid" || return
  export PGPORT=${server[3]} PGHOST=${server[4]:-localhost}
  # The temporary server of the first start has no address.
  [ -n "${server[5]}" ] && pg_isready -q
}
until ready 2>/dev/null; do
  ((SECONDS < 30)) || { echo "PostgreSQL in $PGDATA accepts no TCP connections" >&2; exit 1; }
  sleep 0.2
done
