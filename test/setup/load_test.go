package setup_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/test/rig"
)

// client returns a client on your computer that connects to the first of the nodes that accepts it.
func (s *site) client(name string, nodes ...*rig.Machine) *http.Client {
	trusted, err := os.ReadFile(s.You.Path(rig.TrustStore))
	s.must(err)
	config := &tls.Config{ServerName: name, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(trusted)
	dial := func(ctx context.Context, _, _ string) (conn net.Conn, err error) {
		for _, node := range nodes {
			if conn, err = s.You.Dial(ctx, node.Address+":443"); err != nil {
				continue
			}
			secure := tls.Client(conn, config)
			if err = secure.HandshakeContext(ctx); err == nil {
				return secure, nil
			}
			conn.Close()
		}
		return nil, err
	}
	return &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{DialTLSContext: dial}}
}

// post sends a request that neither the client nor the balancer repeats, and returns the certificate's serial number.
func post(client *http.Client, name string) (serial string, err error) {
	response, err := client.Post("https://"+name+"/", "text/plain", nil)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s", response.Status, body)
	}
	return response.TLS.PeerCertificates[0].SerialNumber.String(), err
}

// awaitCertificate waits until all nodes serve a name with the same valid certificate, other than the old ones.
func (s *site) awaitCertificate(name string, old ...string) (serial string) {
	s.Helper()
	s.must(rig.Retry(s.Context(), func() (err error) {
		serials := map[string]bool{}
		for _, node := range s.nodes {
			client := s.client(name, node)
			defer client.CloseIdleConnections()
			if serial, err = post(client, name); err != nil {
				return fmt.Errorf("%s: %w", node.Name, err)
			}
			serials[serial] = true
		}
		if len(serials) > 1 || slices.Contains(old, serial) {
			return fmt.Errorf("the nodes serve %s with the certificates %v, want one other than %v", name, serials, old)
		}
		return nil
	}))
	return serial
}

// startLoad sends requests for a name from one client for each node, which also knows the fallback nodes. stop fails
// the test if a request has failed.
func (s *site) startLoad(name string, fallback ...*rig.Machine) (stop func()) {
	s.awaitCertificate(name)
	ctx, cancel := context.WithCancel(s.Context())
	var clients sync.WaitGroup
	var sent, failed atomic.Int64
	for _, node := range s.nodes {
		client := s.client(name, append([]*rig.Machine{node}, fallback...)...)
		clients.Go(func() {
			defer client.CloseIdleConnections()
			for n := 0; ctx.Err() == nil; n++ {
				if _, err := post(client, name); err != nil && failed.Add(1) <= 5 {
					s.Logf("%s: the client of %s: %v", time.Now().Format(time.StampMilli), node.Name, err)
				}
				if sent.Add(1); n%10 == 0 { // only a new connection sees a new certificate, or a node that is back
					client.CloseIdleConnections()
				}
				time.Sleep(50 * time.Millisecond)
			}
		})
	}
	return func() {
		cancel()
		clients.Wait()
		s.Logf("%d of %d requests failed", failed.Load(), sent.Load())
		if failed.Load() > 0 || sent.Load() == 0 {
			s.Fail()
		}
	}
}
