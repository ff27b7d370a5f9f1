package v1_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"sync"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/backup/archive"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// save returns the file that a node sends.
func save(t *testing.T, n *rpctest.Node, consistency pb.Consistency) ([]byte, error) {
	t.Helper()
	stream, err := pb.NewClusterServiceClient(n.Conn).SaveSnapshot(t.Context(), &pb.SaveSnapshotRequest{Consistency: consistency})
	var file []byte
	for err == nil {
		var part *pb.SaveSnapshotResponse
		part, err = stream.Recv()
		file = append(file, part.GetData()...)
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return file, err
}

// restore returns the state in a file and the file's header.
func restore(t *testing.T, file []byte) (fsm.View, archive.Header) {
	t.Helper()
	r, err := archive.NewReader(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	m := fsm.NewMachine()
	if err := m.Restore(io.NopCloser(r)); err != nil {
		t.Fatal(err)
	}
	return m.View(), r.Header
}

func TestSnapshotSavedDuringLoadIsOneSoundState(t *testing.T) {
	c := rpctest.Start(t, 2)
	rpctest.SetUp(t, c.Nodes[0])
	var wg sync.WaitGroup
	defer wg.Wait()
	stop := make(chan struct{})
	defer close(stop)
	wg.Go(func() {
		for {
			select {
			case <-stop:
				return
			default:
				c.Drive()
				c.ServeAll()
				c.Do(func(tx *fsm.Tx) error { tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated}); return nil })
			}
		}
	})
	for _, n := range []*rpctest.Node{c.Nodes[0], c.Nodes[1], c.Nodes[0]} { // the second forwards
		file, err := save(t, n, pb.Consistency_CONSISTENCY_UNSPECIFIED)
		if err != nil {
			t.Fatal(err)
		}
		state, header := restore(t, file)
		if broken := state.CheckInvariants(); len(broken) > 0 {
			t.Errorf("%s: %v", n.ID, broken)
		}
		if header.Cluster != "main" || header.ClusterID == "" || header.Incarnation == "" || header.Index == 0 || header.Term == 0 ||
			header.Time.IsZero() || header.Records["group"] != 1 || header.Records["instance"] == 0 {
			t.Errorf("%s: the header is %+v", n.ID, header)
		}
	}
}

func TestStaleSnapshotNeedsNoLeader(t *testing.T) {
	c := rpctest.Start(t, 2)
	rpctest.SetUp(t, c.Nodes[0])
	c.Lead(nil)
	file, err := save(t, c.Nodes[1], pb.Consistency_STALE)
	if err != nil {
		t.Fatal(err)
	}
	if state, _ := restore(t, file); state.ClusterName() != "main" {
		t.Errorf("the state is of cluster %q", state.ClusterName())
	}
	_, err = save(t, c.Nodes[0], pb.Consistency_CONSISTENCY_UNSPECIFIED)
	rpctest.WantError(t, err, codes.Unavailable, autoscaling.NoLeader)
}

func TestRESTSnapshotIsTheFile(t *testing.T) {
	c := rpctest.Start(t, 2)
	for path, code := range map[string]int{
		"/v1/cluster/snapshot": http.StatusOK, "/v1/cluster/snapshot?consistency=STALE": http.StatusOK,
		"/v1/cluster/snapshot?consistency=SOMETIMES": http.StatusBadRequest,
	} {
		response := c.Nodes[1].REST(http.MethodGet, path, nil)
		if response.Code != code {
			t.Errorf("%s: %d %.200s", path, response.Code, response.Body)
		} else if code == http.StatusOK {
			if _, err := archive.Check(response.Body); err != nil {
				t.Errorf("%s: %v", path, err)
			}
		}
	}
}
