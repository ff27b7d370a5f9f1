// Package vms_test runs asserver with virtual machines that boot, on several hosts with libvirt. The tests have a
// network of their own, in which the hosts are routers.
package vms_test

import (
	"testing"

	"github.com/asctl/as/internal/providers/hosttest"
)

func TestMain(m *testing.M) {
	hosttest.EnterOwnNetwork()
	m.Run()
}
