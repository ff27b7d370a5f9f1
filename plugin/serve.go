package plugin

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"runtime/debug"
	"strings"
	"syscall"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/trust/certs"
	"github.com/asctl/as/proto/provider/v1"
)

// Options say where a plug-in listens and what it keeps.
type Options struct {
	// Address is unix://PATH or HOST:PORT.
	Address string
	// TLS is needed with HOST:PORT; see MutualTLS.
	TLS *tls.Config
	// Directory has the ledger. One process at a time uses it.
	Directory string
}

// Serve makes the machines of the platform available to asserver until ctx ends.
func Serve(ctx context.Context, platform Platform, o Options) error {
	l, err := openLedger(o.Directory)
	if err != nil {
		return err
	}
	listener, err := listen(o)
	if err != nil {
		return errors.Join(err, l.db.Close())
	}
	options := []grpc.ServerOption{
		grpc.WaitForHandlers(true), // they use the ledger
		grpc.UnaryInterceptor(containPanic),
	}
	if o.TLS != nil {
		options = append(options, grpc.Creds(credentials.NewTLS(o.TLS)))
	}
	server := grpc.NewServer(options...)
	providerv1.RegisterProviderServiceServer(server, service{machines: &machines{
		platform: platform, ledger: l, queue: queue{busy: map[string]chan struct{}{}},
	}})
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	select {
	case <-ctx.Done():
		server.Stop()
		err = <-served
	case err = <-served:
	}
	return errors.Join(err, l.db.Close())
}

// containPanic lets a panic of the platform end one call and not the others. The outcome of that call is unknown.
func containPanic(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (_ any, err error) {
	defer func() {
		if v := recover(); v != nil {
			log.Printf("panic: %v\n%s", v, debug.Stack())
			err = status.Errorf(codes.Internal, "panic: %v", v)
		}
	}()
	return handle(ctx, req)
}

func listen(o Options) (net.Listener, error) {
	path, isUnix := strings.CutPrefix(o.Address, "unix://")
	if !isUnix {
		if o.TLS == nil {
			return nil, fmt.Errorf("address %q: needs TLS; only a unix:// address does not", o.Address)
		}
		return net.Listen("tcp", o.Address)
	}
	listener, err := net.Listen("unix", path)
	if errors.Is(err, syscall.EADDRINUSE) { // the ledger is ours, so that the socket is a dead process's
		if err := os.Remove(path); err != nil {
			return nil, err
		}
		listener, err = net.Listen("unix", path)
	}
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return listener, nil
}

// MutualTLS returns the settings of a server that accepts only clients with a certificate of the authority. It reads
// the server's own certificate again for each connection, since it may have been renewed.
func MutualTLS(caFile, certFile, keyFile string) (*tls.Config, error) {
	trusted, err := os.ReadFile(caFile)
	if err != nil {
		return nil, err
	}
	clients := x509.NewCertPool()
	if !clients.AppendCertsFromPEM(certs.Normalize(trusted)) {
		return nil, fmt.Errorf("%s has no certificate", caFile)
	}
	own := func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		pair, err := certs.LoadPair(certFile, keyFile)
		return &pair, err
	}
	if _, err := own(nil); err != nil {
		return nil, err
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clients, GetCertificate: own,
	}, nil
}
