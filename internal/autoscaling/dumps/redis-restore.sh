# The server would overwrite a copied file at its stop, or ignore it with appendonly. So it replicates a second server.
must() { answer=$("$@") && [ "${answer#OK}" != "$answer" ] || fail "$*: $answer"; }
second() (unset REDISCLI_AUTH VALKEYCLI_AUTH && $family-cli -s socket "$@")
second_runs() { kill -0 $pid 2>/dev/null || fail "the dump does not load: $(tail -n 5 log)"; }
count_keys() { "$1" info keyspace | sed -n 's/^\(db[0-9]*:keys=[0-9]*\).*/\1/p'; }

directory=$(setting dir)
[ -d "$directory" ] || fail "the server does not tell its directory: $directory"
work=$(mktemp -d "$directory/load.XXXXXX")
pid=
trap '[ -z "$pid" ] || kill -9 $pid 2>/dev/null || :; rm -rf "$work"' EXIT
cd "$work"
cat >dump.rdb

second_port=$((${port:-6379} % 65535 + 1))
set -- --port $second_port --bind 127.0.0.1 --unixsocket socket --save '' --databases "$(setting databases)" \
  --repl-diskless-sync yes --repl-diskless-sync-delay 0
[ -z "$(setting enable-debug-command)" ] || set -- "$@" --enable-debug-command yes
for module in $(cli module list | sed -n '/^path$/ { n; p; }'); do
  [ ! -f "$module" ] || set -- "$@" --loadmodule "$module"
done
$family-server "$@" >log 2>&1 &
pid=$!
until [ "$(second ping 2>&1)" = PONG ]; do
  second_runs
  sleep 0.1
done
rm dump.rdb
# A replica expires nothing by itself, so from here on neither count changes.
must second debug set-active-expire 0
wanted=$(count_keys second)

# These settings end with this server, which runs only for the load.
must cli config set masterauth ''
[ -z "$(setting repl-diskless-load)" ] || must cli config set repl-diskless-load disabled
must cli replicaof 127.0.0.1 $second_port
# Two copies in memory may exceed the container's limit. The second server may go once the first has all data on its disk,
# and the kernel may be quicker at that than this script. The counts tell whether it was too early.
until has loading:1 || has master_link_status:up || ! kill -0 $pid 2>/dev/null; do
  # The first transfer may take long.
  second info stats | grep -q '^sync_full:1[^0-9]' || retry "the server does not take the dump: $(tail -n 5 log)"
  sleep 0.1
done
kill -9 $pid 2>/dev/null || :
wait $pid 2>/dev/null || :
pid=
while has loading:1; do sleep 0.1; done
loaded=$(count_keys cli)
[ "$loaded" = "$wanted" ] || fail "the dump has $wanted, and the server has loaded ${loaded:-nothing}: it may lack memory"
must cli replicaof no one

while has aof_rewrite_scheduled:1 || has aof_rewrite_in_progress:1; do sleep 0.1; done
has aof_last_bgrewrite_status:ok || fail "the server cannot write its append-only file"
[ "$(setting appendonly)" = no ] || has aof_enabled:1 || fail "the server has not started its append-only file"
while has rdb_bgsave_in_progress:1; do sleep 0.1; done
must cli save
