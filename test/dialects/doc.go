// Package dialects tests the APIs of AWS, Alibaba and Huawei with the clouds' own clients, against three asserver
// processes with TLS and access control. It is a module of its own, which keeps the SDKs out of the product's go.mod.
// After a change of the product's go.mod, run "go mod tidy" here.
//
// "make test-dialects" installs the clients and runs all tests. To run one:
//
//	test/dialects/run.sh go test -vet=off -run TestOpenTofu -v
//
// AS_BINARIES names a directory with asserver and asctl, which are otherwise built. AS_CLIENTS names the conda
// environment with OpenTofu, its aws provider, the aws CLI and boto3; the default is where tools/install.sh puts it.
package dialects
