package setup

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/internal/trust/pki"
)

// tlsWorld is a cluster whose nodes check certificates, and read changed ones late. It fails the test whenever two
// running nodes could refuse each other.
type tlsWorld struct {
	*laterWorld
	// earlier is what a node uses until reloadAt, and atStart what it trusted at its last start.
	earlier  map[*fakeHost]tlsState
	reloadAt map[*fakeHost]time.Time
	atStart  map[*fakeHost]pki.Bundle
}

type tlsState struct{ trusted, own pki.Bundle }

func withTLS(t *testing.T, test func(*tlsWorld)) {
	t.Helper()
	withCluster(t, func(w *laterWorld) {
		test(&tlsWorld{w, map[*fakeHost]tlsState{}, map[*fakeHost]time.Time{}, map[*fakeHost]pki.Bundle{}})
	})
}

func (h *fakeHost) onDisk() tlsState {
	return tlsState{pki.ReadBundle([]byte(h.files[authorityFile])), pki.ReadBundle([]byte(h.files["node.pem"]))}
}

func (w *tlsWorld) inUse(h *fakeHost) tlsState {
	if time.Now().Before(w.reloadAt[h]) {
		return w.earlier[h]
	}
	return h.onDisk()
}

func (w *tlsWorld) plainRun() error   { return w.upWith(false, false) }
func (w *tlsWorld) firstStep() error  { return w.upWith(true, false) }
func (w *tlsWorld) secondStep() error { return w.upWith(false, true) }

func (w *tlsWorld) upWith(add, remove bool) error {
	o := w.options
	o.AddAuthority = add
	o.RemoveOldAuthority = remove
	return w.command(o, func(ctx context.Context, u *up) error {
		u.connect = w.connect
		u.login = func(ctx context.Context, target string) (shell, facts, error) {
			s, found, err := w.logIn(ctx, target)
			host, _ := s.(laterHost)
			return tlsHost{host, w}, found, err
		}
		return u.run(ctx)
	})
}

type tlsHost struct {
	laterHost
	tls *tlsWorld
}

func (h tlsHost) run(ctx context.Context, s script) (facts, error) {
	w := h.tls
	w.mu.Lock()
	switch {
	case w.left == 0:
	case s.name == "install", s.name == "switch-certificate":
		w.earlier[h.fakeHost] = w.inUse(h.fakeHost)
		w.reloadAt[h.fakeHost] = time.Now().Add(2 * pollInterval)
		defer w.checkPeers()
	case s.name == "start":
		delete(w.reloadAt, h.fakeHost)
		w.atStart[h.fakeHost] = h.onDisk().trusted
	}
	w.mu.Unlock()
	return h.laterHost.run(ctx, s)
}

// checkPeers lets either of two nodes be the first to read its files.
func (w *tlsWorld) checkPeers() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, a := range w.hosts {
		for _, b := range w.hosts {
			if a == b || a.process == nil || b.process == nil {
				continue
			}
			if !a.onDisk().trusted.HasSigned(w.inUse(b).own) || !w.inUse(a).trusted.HasSigned(b.onDisk().own) {
				w.t.Errorf("%s can refuse %s after %q", a.address, b.address, w.effects)
			}
		}
	}
}

type tlsConnection struct {
	*tlsWorld
	client    tlsState
	addresses []string
}

func (w *tlsWorld) connect(files client.TLSFiles, addresses []string) (connection, error) {
	if _, err := files.Config(); err != nil {
		return nil, err
	}
	read := func(value string) pki.Bundle { return append(bundleIn(value), pki.ReadBundle([]byte(value))...) }
	return tlsConnection{w, tlsState{read(files.Authority), read(files.Certificate)}, addresses}, nil
}

func (c tlsConnection) Invoke(ctx context.Context, method string, request, reply any, _ ...grpc.CallOption) error {
	for _, address := range c.addresses {
		c.mu.Lock()
		node := c.inUse(c.at(address))
		c.mu.Unlock()
		if node.trusted.HasSigned(c.client.own) && c.client.trusted.HasSigned(node.own) {
			return c.tlsWorld.Invoke(ctx, method, request, reply)
		}
	}
	return errors.New("unknown authority")
}

func (w *tlsWorld) savedBundle() pki.Bundle { return bundleIn(w.dir().path(authorityFile)) }

// copyDirectory returns a function that puts the present files in the place of the directory.
func (w *tlsWorld) copyDirectory() (use func()) {
	files := map[string][]byte{}
	entries, err := os.ReadDir(string(w.dir()))
	w.must(err)
	for _, entry := range entries {
		files[entry.Name()], _ = w.dir().read(entry.Name())
	}
	return func() {
		w.must(os.RemoveAll(string(w.dir())))
		for name, content := range files {
			w.write(name, string(content))
		}
	}
}

// checkRotated fails unless all nodes have restarted without the old authority, and nothing is left to do.
func (w *tlsWorld) checkRotated(old pki.Bundle) {
	w.t.Helper()
	for id, address := range w.members {
		if trusted := w.atStart[w.at(address)]; len(trusted) != 1 || trusted.Overlaps(old) {
			w.t.Errorf("%s has not restarted with the new authority alone", id)
		}
	}
	if _, err := pki.OpenAs(string(w.dir()), old.PEM()); err == nil {
		w.t.Error("the directory has the old key")
	}
	w.must(w.plainRun())
	if output := strings.Join(w.output, "\n"); w.effects != nil || strings.Contains(output, "authority") {
		w.t.Errorf("a further run did %q:\n%s", w.effects, output)
	}
}
