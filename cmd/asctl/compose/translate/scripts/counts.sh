# Prints the instance's totals, if its worker counts.
print_counts() {
  read -r ended failed rest 2>/dev/null </dev/shm/as-tasks && echo "as-tasks: $ended $failed"
}
