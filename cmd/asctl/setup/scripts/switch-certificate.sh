# Installs the staged certificate and its key ahead of the other files. The running node reads them by itself.
# The old certificate goes first, so that a crash leaves none rather than one with the wrong key: the next run issues one.
lock
cd $stage
mkdir .pair
install -o as -g as -m 600 node-key.pem node.pem .pair
sync .pair/*
rm -f /etc/as/node.pem
mv .pair/node-key.pem .pair/node.pem /etc/as/
rmdir .pair
sync /etc/as
