# Some images have only the client. If apt is busy or fails, as-join runs again.
if [ -e /var/lib/as-engine/installing-sshd ] || ! has sshd; then
	export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
	touch /var/lib/as-engine/installing-sshd
	dpkg --configure -a || true
	apt-get update -q || true
	apt-get install -y -q --no-install-recommends --no-remove openssh-server
	rm /var/lib/as-engine/installing-sshd
fi
