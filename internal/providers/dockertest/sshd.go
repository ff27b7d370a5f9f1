package dockertest

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
)

// sshdScript starts sshd with a /run of its own, in which the engine's socket has its usual path.
const sshdScript = `cd "$1"; shift
mount -t tmpfs tmpfs /run; mkdir -m 755 /run/sshd; ln -s "$PWD/socket" /run/docker.sock
for type in ed25519 ecdsa; do [ -e "key-$type" ] || ssh-keygen -q -N '' -t $type -f "key-$type"; done
exec /usr/sbin/sshd -f /dev/null -E "$PWD/sshd.log" -h "$PWD/key-ed25519" -h "$PWD/key-ecdsa" -o PidFile=none \
	-o AuthorizedKeysFile="$PWD/authorized_keys" -o StrictModes=no -o PasswordAuthentication=no "$@"`

// ServeSSH starts an OpenSSH server that lets root in by the line for authorized_keys, and returns its ed25519 key. The
// options are lines of sshd_config. It exits with the host.
func (h *Host) ServeSSH(port int, authorized string, options ...string) (hostKey string, err error) {
	if err := os.WriteFile(h.Path("authorized_keys"), []byte(authorized+"\n"), 0o600); err != nil {
		return "", err
	}
	argv := []string{"unshare", "--mount", "sh", "-ec", sshdScript, "sh", h.Path(""), "-p", strconv.Itoa(port)}
	for _, option := range options {
		argv = append(argv, "-o", option)
	}
	if out, err := h.Command(argv...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("start sshd: %w: %s", err, out)
	}
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		conn, err := net.Dial("tcp", net.JoinHostPort(h.Address, strconv.Itoa(port)))
		if err == nil {
			_ = conn.Close() // nothing was written
			break
		}
		if time.Now().After(deadline) {
			return "", err
		}
	}
	public, err := os.ReadFile(h.Path("key-ed25519.pub"))
	return strings.TrimSpace(string(public)), err
}
