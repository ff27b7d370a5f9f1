# Under writes, the child that makes the dump copies the server's memory. If that runs out, the kernel is to kill the child.
# The server's own score stays. A server without this setting, or without CONFIG, is dumped all the same.
if [ "$(setting oom-score-adj)" = no ]; then
  cli config set oom-score-adj-values '0 0 1000' >/dev/null
  cli config set oom-score-adj yes >/dev/null
fi
# After a failed BGSAVE the server refuses writes until the next one succeeds, which then has nothing to copy.
trap '! has rdb_last_bgsave_status:err || cli bgsave >/dev/null || :' EXIT
