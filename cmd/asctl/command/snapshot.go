package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/cluster/backup/archive"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func snapshotVerbs() []verb {
	name, takeOver := "", false
	file := argument{label: "FILE", read: func(_ *call, words []string) error { name = words[0]; return nil }}
	optionalFile := file
	optionalFile.optional = true
	fromRepository := false
	return []verb{
		{
			name: "save", short: "Save the cluster's state to a file",
			long: `The file has the state of one moment, with all changes that were acknowledged before. FILE - is the standard output.
The file appears when it is complete and its checksum is right. Only its owner can read it: it has the environment
variables of configurations and the secrets of webhooks.

With --stale, the node that receives the request saves its own state, also while the cluster has no leader.`,
			examples: []string{"snapshot save as.snapshot", "snapshot save -"},
			args:     []argument{file}, stale: true, check: plainOnly,
			run: func(ctx context.Context, c *call) error { return saveSnapshot(ctx, c, name) },
		},
		{
			name: "restore", short: "Replace the cluster's state by a saved one",
			long: `All groups, configurations and what belongs to them are replaced at once. The file is checked first, and any failure
leaves the present state. Nodes, hosts, tokens, certificates, events and request ids stay as they are.

With --take-over, a cluster without groups continues the saved one, which has lost all its nodes' data: it gets that
cluster's identity and tokens, and can adopt its machines. Never use it while the saved cluster is meant to work on.

Nothing is launched, changed or removed until "asctl cluster confirm-restore" says what becomes of the machines that run.`,
			examples: []string{
				"snapshot restore as.snapshot", "snapshot restore as.snapshot --take-over", "snapshot restore --from-repository",
			},
			args:    []argument{optionalFile},
			request: &pb.ReadStateBackupRequest{},
			flags: []resource.Field{
				{Flag: "at", Path: "time", Usage: "with --from-repository, take the newest backup that is not later than this"},
				{Flag: "from-cluster", Path: "from_cluster", Usage: "with --from-repository, the id of the cluster that saved it"},
			},
			check: func(c *call) error { return checkSnapshotSource(c, name, fromRepository) },
			setup: func(c *call) {
				c.command.Flags().BoolVar(&fromRepository, "from-repository", false,
					"read the state from the backup repository instead of FILE")
				c.command.Flags().BoolVar(&takeOver, "take-over", false, "continue the saved cluster, with its identity, tokens and machines")
			},
			run: func(ctx context.Context, c *call) error {
				if fromRepository {
					return restoreFromRepository(ctx, c, takeOver)
				}
				return restoreFile(ctx, c, name, takeOver)
			},
		},
		{
			name: "inspect", short: "Check a saved state and show what it has, without a server",
			long:     "FILE - is the standard input. Exit codes: 0 the file is as it was written, 1 it is not.",
			examples: []string{"snapshot inspect as.snapshot"},
			args:     []argument{file},
			run:      func(_ context.Context, c *call) error { return inspectSnapshot(c, name) },
		},
	}
}

func saveSnapshot(ctx context.Context, c *call, name string) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	stream, err := pb.NewClusterServiceClient(conn).SaveSnapshot(ctx, &pb.SaveSnapshotRequest{
		Consistency: c.consistency(),
	})
	if err != nil {
		return err
	}
	var header archive.Header
	save := func(to io.Writer) (err error) {
		header, err = archive.Check(io.TeeReader(readParts(stream.Recv), to))
		return err
	}
	if name == "-" {
		return save(c.Out)
	}
	if err := archive.WriteFile(c.Path(name), save); err != nil {
		return err
	}
	c.Note("saved %s: the state of cluster %s at %s, %d bytes",
		name, header.Cluster, header.Time.Format(time.RFC3339), header.Size)
	return nil
}

// snapshotParts reads the file that a stream carries.
type snapshotParts struct {
	next func() ([]byte, error)
	part []byte
}

func readParts[Response interface{ GetData() []byte }](receive func() (Response, error)) io.Reader {
	return &snapshotParts{next: func() ([]byte, error) {
		response, err := receive()
		return response.GetData(), err
	}}
}

func (s *snapshotParts) Read(b []byte) (int, error) {
	for len(s.part) == 0 { // ends with the stream
		part, err := s.next()
		if err != nil {
			return 0, err
		}
		s.part = part
	}
	n := copy(b, s.part)
	s.part = s.part[n:]
	return n, nil
}

// restoredPart is the size of the parts that a file is sent in.
const restoredPart = 256 << 10

// snapshotSource is an open snapshot, with its name in messages and the argument that selects it.
type snapshotSource struct {
	file           io.ReadSeeker
	name, argument string
}

func restoreFile(ctx context.Context, c *call, name string, takeOver bool) error {
	f, err := os.Open(c.Path(name))
	if err != nil {
		return app.FileError(name, err)
	}
	defer f.Close()
	return restoreSnapshot(ctx, c, snapshotSource{file: f, name: name, argument: "FILE"}, takeOver)
}

func restoreSnapshot(ctx context.Context, c *call, source snapshotSource, takeOver bool) error {
	header, err := archive.Check(source.file)
	if err == nil {
		_, err = source.file.Seek(0, io.SeekStart)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", source.name, err)
	}
	at := header.Time.Format(time.RFC3339)
	if c.Flags.DryRun {
		c.Note("%s is as it was written: the state of cluster %s at %s", source.name, header.Cluster, at)
		return nil
	}
	question := "Replace all groups by those of cluster " + header.Cluster + " at " + at + "?"
	if takeOver {
		question = "Continue cluster " + header.Cluster + " from its state at " + at + ", and take its machines from it?"
	}
	if err := c.Confirm(ctx, question); err != nil {
		return err
	}
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	stream, err := pb.NewClusterServiceClient(conn).RestoreSnapshot(ctx)
	if err != nil {
		return err
	}
	for part := make([]byte, restoredPart); ; { // ends with the file
		n, err := source.file.Read(part)
		if n > 0 && stream.Send(&pb.RestoreSnapshotRequest{Data: part[:n], TakeOver: takeOver}) != nil {
			break // the response has the reason
		}
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return app.FileError(source.name, err)
		}
	}
	status, err := stream.CloseAndRecv()
	if err != nil {
		return err
	}
	adopt := "asctl cluster confirm-restore --adopt    takes over the machines of this state"
	if status.GetClusterId() != header.ClusterID {
		adopt = "asctl snapshot restore " + source.argument + " --take-over  continues that cluster, if it is lost, with its machines"
	}
	c.Note("restored the state of cluster %s at %s; nothing is launched or removed until it is confirmed:\n  %s\n"+
		"  asctl cluster confirm-restore --abandon  leaves all machines alone and launches new ones", header.Cluster, at, adopt)
	return showComparisons(c, status)
}

func inspectSnapshot(c *call, name string) error {
	from := c.In
	if name != "-" {
		f, err := os.Open(c.Path(name))
		if err != nil {
			return app.FileError(name, err)
		}
		defer f.Close()
		from = f
	}
	header, err := archive.Check(from)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if c.AsDocument() {
		return showHeader(c, header)
	}
	d := output.NewDescription(c.Out, c.Now())
	d.Fact("Cluster", header.Cluster)
	d.Fact("Cluster id", header.ClusterID)
	d.Fact("Incarnation", header.Incarnation)
	d.When("Time", timestamppb.New(header.Time))
	d.Fact("Term", strconv.FormatUint(header.Term, 10))
	d.Fact("Index", strconv.FormatUint(header.Index, 10))
	d.Fact("Size", fmt.Sprintf("%d bytes", header.Size))
	d.Fact("SHA-256", header.SHA256)
	var rows [][]string
	for _, kind := range slices.Sorted(maps.Keys(header.Records)) {
		rows = append(rows, []string{kind, strconv.Itoa(header.Records[kind])})
	}
	d.Table("Records", rows)
	return d.Flush()
}

// showHeader writes the header as JSON or YAML.
func showHeader(c *call, header archive.Header) error {
	text, err := json.Marshal(header)
	if err != nil {
		return err
	}
	document := new(structpb.Struct)
	if err := protojson.Unmarshal(text, document); err != nil {
		return err
	}
	return c.Printer().One(document, nil)
}
