# Reports why sshd has refused the nodes in the last so many seconds. Newer versions log under three names.
say refusals "$(journalctl -q -o cat --since "-${seconds}s" -t sshd -t sshd-session -t sshd-auth |
	grep -E 'as-engine|^Authentication refused|^userauth_pubkey|^refused ' |
	grep -Ev '^(Accepted|Connection (closed|reset)|Disconnected|pam_unix\(sshd:session\))' |
	sed 's/ port [0-9]*//' | awk '!seen[$0]++' | tail -n 3)"
