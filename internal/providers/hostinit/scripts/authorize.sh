# Lets the key in line reach the engine. Earlier keys stay: a take-over brings one of them back.
lock
# Without PAM, the default password "!" would bar keys, too.
id as-engine >/dev/null 2>&1 || useradd --system --password '*' --home-dir /var/lib/as-engine --shell /bin/false as-engine
# sshd refuses a user whose shell does not exist, and a small Debian 13 has no nologin.
[ -x "$(getent passwd as-engine | cut -d: -f7)" ] || usermod --shell /bin/false as-engine
usermod -a -G "$(stat -L -c %G /var/run/docker.sock 2>/dev/null || echo docker)" as-engine
install -d -m 755 /var/lib/as-engine /var/lib/as-engine/.ssh
grep -qsxF -e "$line" $keys || printf '%s\n' "$line" >>$keys
if has restorecon; then restorecon -R /var/lib/as-engine; fi
