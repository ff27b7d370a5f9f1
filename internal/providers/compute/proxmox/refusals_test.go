package proxmox

import (
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

func TestShutdownCountsOnlyWithTheLockFile(t *testing.T) {
	eachOnFake(t, map[string]string{"move": "qmmove", "clone": "qmclone", "import": "qmconfig"}, func(f *fixture, kind string) {
		v := f.launch(newSpec(first))
		time.Sleep(bootTime)
		f.With(func(c *cluster) { c.HoldLockFile(kind, v, 40*time.Second) })
		f.before("/status/stop", func() { f.Error("its power is cut") })
		f.wantError(f.Stop(f.ctx(), fence, "", first, 30*time.Second), providers.Throttled, "another task")
		f.wantError(f.Compute.(providers.Signaller).Signal(f.ctx(), fence, "", first), providers.Throttled, "another task")
		time.Sleep(time.Minute)
		check(f.T, f.Stop(f.ctx(), fence, "", first, 30*time.Second))
		f.wantListed(providers.MachineStopped)
	})
}

// The text is that of check_pool_exist in the server's RPCEnvironment.pm.
func TestMissingPoolIsNoMissingRight(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.respond(http.StatusForbidden, `{"message": "Permission check failed (pool 'as' does not exist)"}`, "/clone")
		f.wantError(f.ensure(newSpec(first)), providers.Unauthorized, "pveum pool add as")
	})
}

// The text is that of the server's LVMPlugin.pm.
func TestFullVolumeGroupIsAFullStorage(t *testing.T) {
	onFake(t, func(f *fixture) {
		const ended = `{"data": {"status": "stopped", "exitstatus": "clone failed: not enough free space (0 < 3145728)"}}`
		f.respond(http.StatusOK, `{"data": "UPID:pve1:refused"}`, "/clone")
		f.before("/clone", func() { f.respond(http.StatusOK, ended, "refused") })
		f.wantError(f.ensure(newSpec(first)), providers.OutOfCapacity, "is full")
	})
}
