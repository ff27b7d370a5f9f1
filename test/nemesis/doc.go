// Package nemesis holds the tests that attack a running cluster: real asserver
// processes on network namespaces and disks of their own, faults drawn from a
// seed, clients that keep calling, and a check of everything that the clients
// were told.
//
// The tests need root, iproute2, nftables and e2fsprogs. `make test-real` runs a
// short form. `make soak` meets each fault, also those of clocks and hanging disks, and with
// SOAK_TIME=20m each rare one 50 times.
package nemesis
