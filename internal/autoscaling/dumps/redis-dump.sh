# Before Redis 7, --rdb cannot write to a pipe. With Valkey 9, it fails at a hash whose fields expire.
case $(cli --version) in
redis-cli\ [1-6].*) ;;
redis-cli*) exec redis-cli -p "${port:-6379}" --rdb - ;;
esac
until answer=$(cli bgsave) && [ "$answer" = "Background saving started" ]; do
  has rdb_bgsave_in_progress:1 || has aof_rewrite_in_progress:1 || retry "the server does not save: $answer"
  sleep 0.1
done
while has rdb_bgsave_in_progress:1; do sleep 0.1; done
has rdb_last_bgsave_status:ok || fail "the server cannot save: its log says why"
cat "$(setting dir)/$(setting dbfilename)"
