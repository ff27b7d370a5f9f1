package server

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/version"
)

// checkTraces returns an error if the address of the collector cannot be used.
func (c *Config) checkTraces() error {
	if c.OTLPEndpoint == "" {
		return nil
	}
	u, err := url.Parse(c.OTLPEndpoint)
	if err == nil && (u.Scheme == "http" || u.Scheme == "https") && *u == (url.URL{Scheme: u.Scheme, Host: u.Host}) {
		if _, _, err := net.SplitHostPort(u.Host); err == nil {
			return nil
		}
	}
	return fmt.Errorf("otlp-endpoint: must be http://HOST:PORT, or https://HOST:PORT for TLS")
}

// openTraces makes the tracer of the node. Spans wait in a bounded queue for the collector; when it is full, they are
// dropped, so that no call ever waits.
func (n *Node) openTraces() error {
	c := n.config
	if c.OTLPEndpoint == "" {
		return nil
	}
	exporter, err := otlptracegrpc.New(context.Background(), otlptracegrpc.WithEndpointURL(c.OTLPEndpoint)) // connects later
	if err != nil {
		return fmt.Errorf("otlp-endpoint: %w", err)
	}
	n.traces = sdk.NewTracerProvider(
		sdk.WithBatcher(&loggedExporter{SpanExporter: exporter, log: n.log.Named("traces")}),
		sdk.WithResource(resource.NewSchemaless(
			attribute.String("service.name", "asserver"), attribute.String("service.namespace", c.ClusterName),
			attribute.String("service.instance.id", c.NodeID), attribute.String("service.version", version.String()),
		)),
	)
	n.tracer = n.traces.Tracer("github.com/asctl/as")
	return nil
}

// tracesPatience bounds how long a node that stops waits for the collector.
const tracesPatience = time.Second

func (n *Node) closeTraces() {
	if n.traces == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), tracesPatience)
	defer cancel()
	_ = n.traces.Shutdown(ctx) // the exporter has logged why
}

// loggedExporter logs when the collector stops and begins to take spans, instead of each failure.
type loggedExporter struct {
	sdk.SpanExporter
	log    hclog.Logger
	failed atomic.Bool
}

func (e *loggedExporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	err := e.SpanExporter.ExportSpans(ctx, spans)
	if e.failed.Swap(err != nil) == (err != nil) {
		return nil
	}
	if err != nil {
		e.log.Warn("the collector takes no spans; they are dropped", "error", err)
	} else {
		e.log.Info("the collector takes spans again")
	}
	return nil
}

// Do makes spans of the functions that calls have the writer run: one until the change is committed, and in it one for
// the function itself.
func (n rpcNode) Do(ctx context.Context, fn func(*fsm.Tx) error) error {
	if n.tracer == nil || !trace.SpanContextFromContext(ctx).IsSampled() {
		return n.Node.Do(ctx, fn)
	}
	ctx, span := n.tracer.Start(ctx, "write")
	defer span.End()
	return n.Node.Do(ctx, func(tx *fsm.Tx) error {
		_, running := n.tracer.Start(ctx, "writer function")
		defer running.End()
		return fn(tx)
	})
}
