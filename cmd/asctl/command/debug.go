package command

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/cluster/backup/archive"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// bundlePatience is how long a node may take beyond the profile of its CPU.
const bundlePatience = 15 * time.Second

func bundleVerb() verb {
	name := ""
	file := wordTo("FILE", &name)
	file.optional = true
	var cpu time.Duration
	return verb{
		name: "bundle", short: "Collect what helps to find a fault, from all nodes, in one archive",
		long: `The archive has the cluster's status and, of each node that responds, its goroutines, profiles of CPU and memory,
metrics, readiness, last log lines, and its configuration without secrets. Names of groups and addresses are in it.

FILE is by default as-debug-TIME.tar.gz.`,
		examples: []string{"debug bundle", "debug bundle fault.tar.gz --cpu-profile 30s"},
		args:     []argument{file},
		setup: func(c *call) {
			c.command.Flags().DurationVar(&cpu, "cpu-profile", 5*time.Second, "`duration` for which the nodes' CPU is profiled; 0: not at all")
		},
		check: func(c *call) error {
			if c.Flags.DryRun || c.Flags.FormatGiven {
				return errors.New("--dry-run and --output are not possible here")
			}
			return nil
		},
		run: func(ctx context.Context, c *call) error {
			return c.bundle(ctx, cmp.Or(name, "as-debug-"+c.Now().UTC().Format("20060102-150405")+".tar.gz"), cpu)
		},
	}
}

// bundle writes the archive. A node that does not respond is named in it, and does not keep out the others.
func (c *call) bundle(ctx context.Context, name string, cpu time.Duration) error {
	c.Flags.Timeout = cmp.Or(c.Flags.Timeout, cpu+bundlePatience)
	m, err := c.Call(ctx, "GetClusterStatus", &pb.GetClusterStatusRequest{})
	if err != nil {
		return err
	}
	status := m.(*pb.ClusterStatus)
	text, err := protojson.MarshalOptions{Multiline: true}.Marshal(status)
	if err != nil {
		return err
	}
	files := []*pb.Diagnostics_File{{Name: "cluster.json", Content: text}}
	parts := make([][]*pb.Diagnostics_File, len(status.Nodes))
	var running sync.WaitGroup
	for i, n := range status.Nodes {
		running.Go(func() {
			found, err := c.diagnose(ctx, n.GrpcAddress, cpu)
			if err != nil {
				c.Note("node %s: %v", n.Id, err)
				found = []*pb.Diagnostics_File{{Name: "error.txt", Content: []byte(err.Error() + "\n")}}
			}
			for _, f := range found {
				f.Name = n.Id + "/" + f.Name
			}
			parts[i] = found
		})
	}
	running.Wait()
	for _, part := range parts {
		files = append(files, part...)
	}
	if err := archive.WriteFile(c.Path(name), func(to io.Writer) error { return pack(to, files, c.Now()) }); err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.Out, "%s written\n", name)
	return err
}

func (c *call) diagnose(ctx context.Context, address string, cpu time.Duration) ([]*pb.Diagnostics_File, error) {
	conn, err := c.ConnectTo([]string{address})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	request := &pb.CollectDiagnosticsRequest{}
	if cpu > 0 {
		request.CpuProfile = durationpb.New(cpu)
	}
	found, err := pb.NewClusterServiceClient(conn).CollectDiagnostics(ctx, request)
	return found.GetFiles(), err
}

// pack writes files as a compressed archive.
func pack(to io.Writer, files []*pb.Diagnostics_File, now time.Time) error {
	compressed := gzip.NewWriter(to)
	w := tar.NewWriter(compressed)
	for _, f := range files {
		header := &tar.Header{Name: "as-debug/" + f.Name, Mode: 0o600, Size: int64(len(f.Content)), ModTime: now}
		if err := w.WriteHeader(header); err != nil {
			return err
		}
		if _, err := w.Write(f.Content); err != nil {
			return err
		}
	}
	return errors.Join(w.Close(), compressed.Close())
}
