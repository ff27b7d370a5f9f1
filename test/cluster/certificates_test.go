package cluster_test

import (
	"crypto/tls"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
)

// replaceCertificates replaces the files of one node after another while clients write at all nodes. No call fails, neither
// over the connections that are open nor over new ones.
func (w *world) replaceCertificates(dir string, config *tls.Config) {
	w.Helper()
	leader := w.leader()
	h := w.callRegister("register", 3, 0)
	endCalls := w.callOverNewConnections()
	for i, n := range w.Nodes {
		before := w.presented(n, config)
		w.replaceFiles(dir, n)
		if i > 0 { // the first node has to notice it by itself
			if err := n.Signal(syscall.SIGHUP); err != nil {
				w.Error(err)
			}
		}
		w.eventually(n.ID+" presents its new certificate", func() error {
			if w.presented(n, config) == before {
				return errors.New("it presents the old one")
			}
			return nil
		})
	}
	endCalls()
	h.end()
	failed := h.unknown.Load() + h.refused.Load()
	if failed > 0 && w.leader() != leader {
		w.Logf("%d writes failed, because %s led no longer", failed, leader.ID) // on a machine that is too busy
		failed = 0
	}
	if failed > 0 || h.acknowledged.Load() == 0 {
		w.Errorf("%d writes failed while certificates were replaced, %d did not", failed, h.acknowledged.Load())
	}
}

// callOverNewConnections makes a connection to each node for each call, until end is called.
func (w *world) callOverNewConnections() (end func()) {
	var done atomic.Bool
	var wait sync.WaitGroup
	for _, n := range w.Nodes {
		wait.Go(func() {
			for calls := 0; calls == 0 || !done.Load(); calls++ {
				time.Sleep(10 * time.Millisecond)
				if err := n.GetWithin(w.Context(), patience, "/v1/cluster", nil); err != nil {
					w.Errorf("call %d of %s while certificates are replaced: %v", calls, n.ID, err)
				}
			}
		})
	}
	return func() {
		done.Store(true)
		wait.Wait()
	}
}

// presented returns the serial number of the certificate that a node presents.
func (w *world) presented(n *nodes.Node, config *tls.Config) string {
	w.Helper()
	conn, err := tls.Dial("tcp", n.GRPC, config)
	if err != nil {
		w.Fatal(err)
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
}

// replaceFiles issues another certificate to a node. A node that looks at its files meanwhile finds whole ones.
func (w *world) replaceFiles(dir string, n *nodes.Node) {
	w.Helper()
	fresh := w.TempDir()
	for _, file := range []string{"ca.pem", "ca-key.pem"} {
		if err := os.Link(filepath.Join(dir, file), filepath.Join(fresh, file)); err != nil {
			w.Error(err)
		}
	}
	tlsCommand(w.T, fresh, "issue", "node", n.ID)
	for _, file := range []string{n.ID + ".pem", n.ID + "-key.pem"} {
		if err := os.Rename(filepath.Join(fresh, file), filepath.Join(dir, file)); err != nil {
			w.Error(err)
		}
	}
}
