package server

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/sys/version"
)

// Run listens, serves and blocks until ctx ends or a part of the node fails, then stops everything in order. It is
// called once.
func (n *Node) Run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, n.cleanUp()) }()
	grpcListener, err := n.gates.listen(n.config, "grpc", n.config.GRPCAddr)
	if err != nil {
		return err
	}
	defer grpcListener.Close()
	httpListener, err := n.gates.listen(n.config, "http", n.config.HTTPAddr)
	if err != nil {
		return err
	}
	defer httpListener.Close()

	r := newRunner()
	n.startComponents(r)
	n.serve(r, grpcListener, httpListener)
	n.api.SetServing(true)
	n.log.Info("listening", "node", n.config.NodeID, "grpc", grpcListener.Addr().String(), "http", httpListener.Addr().String(),
		"version", version.String())
	if n.config.Dev {
		n.log.Info("web console", "url", n.consoleURL(httpListener.Addr()))
		n.log.Info("to address this node", "once", "asctl context set laptop --addr "+grpcListener.Addr().String(),
			"then", "asctl --context laptop ...")
	}

	if underSystemd() {
		r.start("systemd", n.reportToSystemd)
	}

	failure := r.wait(ctx)
	r.stop("systemd")
	if failure == nil {
		n.log.Info("stopping", "node", n.config.NodeID)
		n.windDown()
	}
	n.draining.begin()
	n.api.SetServing(false)
	n.delayStop(ctx)
	// The order matters: first the next leader takes over, then calls and watches end, then traffic, which needs the
	// applied state, and Raft last.
	n.handOver()
	r.stop("watches")
	r.stop("http", "grpc")
	for name := range n.outside.edges {
		r.stop("balancer " + name)
	}
	return errors.Join(failure, r.stopAll())
}

// startComponents starts what has to run before the node serves the API.
func (n *Node) startComponents(r *runner) {
	r.start("cluster", n.cluster.Run)
	r.start("watches", n.api.Run)
	r.start("gates", n.gates.run)
	r.start("master keys", n.watchMasterKeys)
	r.start("lacks", n.watchLacks)
	r.start("layers", n.layers.Run)
	r.start("witness", n.witness.Run)
	r.start("expiry", n.watchExpiry)
	r.start("traffic", n.traffic.Run)
	r.start("own reports", func(ctx context.Context) error { signalReports(ctx, n.outside.edges, n.reports); return nil })
	r.start("reports", n.outside.reports.follow)
	if n.config.Backup.Directory != "" {
		r.start("backups", func(ctx context.Context) error { n.backups.Run(ctx); return nil })
	}
	if n.audit != nil {
		r.start("audit", n.audit.Run)
	}
	if n.certificates != nil {
		r.start("certificates", n.reloadCertificates)
	}
	if n.config.AuthEnabled && n.config.DataDir != "" {
		n.bootstrapPending.Store(true)
		r.start("bootstrap secret", n.keepBootstrapSecret)
	}
	if address := n.config.PprofAddr; address != "" {
		r.start("profiles", func(ctx context.Context) error { return serveProfiles(ctx, address) })
	}
	for name, e := range n.outside.edges {
		r.start("balancer "+name, e.Server.Run)
	}
}

// serve serves both faces of the API.
func (n *Node) serve(r *runner, grpcListener, httpListener net.Listener) {
	r.serve("grpc", func() error {
		if err := n.api.GRPC().Serve(grpcListener); !errors.Is(err, grpc.ErrServerStopped) {
			return err
		}
		return nil // stopped before it began
	}, func(context.Context) { stopGRPC(n.api.GRPC()) })
	httpServer := n.httpServer()
	r.serve("http", func() error {
		if err := httpServer.Serve(n.secureHTTP(httpListener)); !errors.Is(err, http.ErrServerClosed) {
			return err
		}
		return nil
	}, func(ctx context.Context) { _ = httpServer.Shutdown(ctx) })
}

// handOverTimeout bounds the transfer of leadership when a node stops.
const handOverTimeout = 3 * time.Second

func (n *Node) handOver() {
	leader, known := n.cluster.Leader()
	if !known || leader.ID != n.config.NodeID || len(n.cluster.Status().Nodes) < 2 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), handOverTimeout)
	defer cancel()
	if err := n.cluster.TransferLeadership(ctx, ""); err != nil {
		n.log.Warn("leadership not transferred before stopping", "error", err)
	}
}

func (n *Node) cleanUp() error {
	n.api.Close()
	n.closeTraces()
	return errors.Join(n.removeTemporary(), n.removeTemporaryLayers(), n.outside.close())
}
