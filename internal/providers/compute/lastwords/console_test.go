package lastwords

import (
	"strings"
	"testing"
)

// The boot and the shutdown are shortened from a Debian container on LXD.
const (
	boot = `[  OK  ] Finished systemd-update-utmp-runlev… - Record Runlevel Change in UTMP.
[  416.100000] cloud-init[60]: Generating public/private ed25519 key pair.
[  416.100000] cloud-init[60]: +----[SHA256]-----+
[  417.257076] cloud-init[87]: No 'config' modules to run under section 'cloud_config_modules'
         Starting cloud-final.service - Execute cloud user/final scripts...
[  417.879374] cloud-init[91]: Cloud-init v. 22.4.2 running 'modules:final' at Fri, 08 Jan 2027 13:32:02 +0000. Up 417.83 seconds.
`
	scriptFailed = `[  417.992364] cloud-init[91]: 2027-01-08 13:32:02,305 - cc_scripts_user.py[WARNING]: Failed to run module scripts-user (scripts in /x)
[  417.992411] cloud-init[91]: 2027-01-08 13:32:02,305 - util.py[WARNING]: Running module scripts-user (<module>) failed
[FAILED] Failed to start cloud-final.service… Execute cloud user/final scripts.
See 'systemctl status cloud-final.service' for details.
`
	shutdown = `ci-info: no authorized SSH keys fingerprints found for user debian.
<14>Jan  8 13:32:02 cloud-init: -----END SSH HOST KEY FINGERPRINTS-----
-----BEGIN SSH HOST KEY KEYS-----
ssh-ed25519 AAAAC3Nza root@a
-----END SSH HOST KEY KEYS-----
[  418.078217] cloud-init[91]: Cloud-init v. 22.4.2 finished at Fri, 08 Jan 2027 13:32:02 +0000. Up 418.06 seconds
a login: [  OK  ] Stopped target swap.target - Swaps.
[FAILED] Failed unmounting usr.mount - /usr.
Sending SIGKILL to remaining processes...
Halting system.
[  500.000000] reboot: Power down
`
	script = "[  417.992145] cloud-init[91]: starting\n[  417.992303] cloud-init[91]: part-001: 2: nosuchcmd: not found\n"
)

func TestTheCauseIsFoundBetweenBootAndShutdown(t *testing.T) {
	for _, c := range []struct{ name, between, want string }{
		{"a script fails", script + scriptFailed, "part-001: 2: nosuchcmd: not found"},
		{"a script fails silently", scriptFailed, "Failed to run module scripts-user (scripts in /x)"},
		{"a script goes on after an error", script, "part-001: 2: nosuchcmd: not found"},
		{"a unit fails", script + "[FAILED] Failed to start shop.service.\n", "[FAILED] Failed to start shop.service."},
		{"the kernel panics", script + "[    2.5] Kernel panic - not syncing: VFS\n[    2.6] CPU: 0\n", "Kernel panic - not syncing: VFS"},
		{"a program writes to the console", "shop: no database\n", "shop: no database"},
		{"nothing but routine", "", ""},
		{"a long line", strings.Repeat("x", 1<<16) + "\n", strings.Repeat("x", longest)},
	} {
		if got := OfConsole(boot + c.between + shutdown); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
