#!/bin/sh
# Runs in a container with a fifth of a CPU and 64 MiB. It prints its limits, and exceeds both.
cd /sys/fs/cgroup || exit
cat cpu.max memory.max
timeout 3 sh -c 'while :; do :; done'
grep nr_throttled cpu.stat
for size in 8 100; do
	dd if=/dev/zero of=/dev/null bs=${size}M count=1 2>/dev/null
	echo "$size MiB: status $?"
done
