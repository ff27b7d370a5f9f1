# Private ports need only the program. The package neither enables nor starts nftables.service, and nor may we: that
# service flushes all rules, also those of Docker and ufw.
lock
[ -x /usr/sbin/nft ] || install_packages nftables nftables
