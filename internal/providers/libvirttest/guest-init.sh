#!/bin/sh
# The first process of a test guest. It serves what it was given, and ends when the power button is pressed.
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs dev /dev
for module in $(cat /modules/order); do insmod "/modules/$module.ko"; done
echo 1 >/proc/sys/vm/panic_on_oom
mkdir -p /www/cgi-bin /seed
cp /fill /www/cgi-bin
[ ! -e /dev/vdb ] || mount -t iso9660 -o ro /dev/vdb /seed
if [ "${seed-}" = cdrom ]; then
	for module in $(cat /modules/for-cdrom); do insmod "/modules/$module.ko"; done
	until mount -t iso9660 -o ro /dev/sr0 /seed; do sleep 1; done
fi
cp /seed/* /www
ip link set lo up
ip link set eth0 up
if [ -e /seed/network-config ]; then
	ip addr add "$(sed -n 's/^ *address: //p' /seed/network-config)" dev eth0
	ip route add default via "$(sed -n 's/^ *gateway: //p' /seed/network-config)"
else
	udhcpc -q -n -t 30 -T 1 -i eth0 -s /lease
fi
[ "${seed-}" != cdrom ] || sh /seed/user-data
echo ok >/www/healthz
acpid -l /dev/null
httpd -p 8080 -h /www
echo "guest is ready"
while :; do sleep 3600; done
