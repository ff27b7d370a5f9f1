say time "$(date +%s%N)"
