package layers

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/test/bufconn"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// world has three nodes with real directories and one state, in virtual time.
type world struct {
	*testing.T
	nodes [3]*node

	mu    sync.Mutex
	state *controltest.World
}

type node struct {
	*Keeper
	listener         *bufconn.Listener
	isDown, isBehind atomic.Bool
	disk             atomic.Int64 // its size; 0: large
}

func inWorld(t *testing.T, test func(w *world)) {
	bubble.Test(t, func(t *testing.T) {
		w := &world{T: t, state: controltest.New()}
		var running sync.WaitGroup
		defer running.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		for i := range w.nodes {
			w.nodes[i] = w.newNode(i)
		}
		for _, n := range w.nodes {
			running.Go(func() { n.Serve(ctx, n.listener) })
			defer n.client.CloseIdleConnections()
		}
		defer w.settle()
		test(w)
	})
}

func (w *world) newNode(number int) *node {
	n := &node{listener: bufconn.Listen(1 << 16)}
	n.Keeper = New(Config{
		Node: fmt.Sprint(number), Directory: filepath.Join(w.TempDir(), "layers"), State: w.view, Logger: hclog.NewNullLogger(),
		IsCurrent: func() bool { return !n.isBehind.Load() },
		Peers: func() (peers []Peer) {
			for _, other := range w.nodes {
				if other != n {
					peers = append(peers, Peer{ID: other.Node, Votes: true, Works: !other.isDown.Load() && !n.isDown.Load()})
				}
			}
			return peers
		},
		Dial: func(ctx context.Context, id string) (net.Conn, error) {
			return w.nodes[id[0]-'0'].listener.DialContext(ctx)
		},
		Space: func() (Space, error) {
			s := Space{Total: max(n.disk.Load(), 0)}
			if s.Total == 0 {
				s.Total = 1 << 40
			}
			s.Free = s.Total
			for _, path := range n.paths() {
				if info, err := os.Stat(path); err == nil {
					s.Free -= info.Size()
				}
			}
			return s, nil
		},
	})
	return n
}

func (n *node) paths() []string {
	paths, _ := filepath.Glob(filepath.Join(n.Directory, "*", "*"))
	return paths
}

func (w *world) view() fsm.View {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state.View()
}

func (w *world) write(change func(*fsm.Tx)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.state.Write(change)
}

// pass lets the nodes do the passes of Run for that time. Of a long time, they do only the first and the last few.
func (w *world) pass(d time.Duration) {
	const few = 4 * passInterval
	for left := d; left > 0; left -= passInterval {
		if d-left >= few && left > few {
			time.Sleep(left - few)
			left = few
		}
		time.Sleep(passInterval)
		for _, n := range w.nodes {
			n.pass(w.Context())
		}
	}
	w.settle()
}

// settle waits for the transfers that a push has left to the nodes.
func (w *world) settle() { time.Sleep(time.Second) }

func (w *world) wantFiles(want ...int) {
	w.Helper()
	w.settle()
	for i, n := range w.nodes {
		if got := n.paths(); len(got) != want[i] {
			w.Fatalf("node %d has %d files, want %d: %q", i, len(got), want[i], got)
		}
	}
}

// layer is a tar archive with a file that does not compress.
type layer struct {
	digest string
	packed []byte
}

func newLayer(seed byte, size int) layer {
	content := make([]byte, size)
	rand.NewChaCha8([32]byte{seed}).Read(content)
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	w.WriteHeader(&tar.Header{Name: "file", Size: int64(size)})
	w.Write(content)
	w.Close()
	return pack(archive.Bytes())
}

func pack(content []byte) layer {
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	w.Write(content)
	w.Close()
	return layer{fmt.Sprintf("sha256:%x", sha256.Sum256(content)), packed.Bytes()}
}

func configOf(layers ...layer) []byte {
	var digests []string
	for _, l := range layers {
		digests = append(digests, `"`+l.digest+`"`)
	}
	return fmt.Appendf(nil, `{"os": "linux", "architecture": "amd64", "rootfs": {"diff_ids": [%s]}}`, strings.Join(digests, ","))
}

var errInterrupted = errors.New("interrupted")

// push does at node 0 what the API does, and returns the layers that it was asked for. One without bytes interrupts it.
func (w *world) push(namespace string, layers ...layer) (i *autoscaling.PushedImage, missing int, err error) {
	config := configOf(layers...)
	i, err = Describe(&autoscaling.Namespace{Meta: autoscaling.Meta{ID: namespace}}, "web", config)
	if err != nil {
		return nil, 0, err
	}
	p, err := w.nodes[0].BeginPush(i)
	if err != nil {
		return nil, 0, err
	}
	defer func() { p.End(err) }()
	err = p.StoreConfig(config)
	sources := map[string]io.Reader{}
	for _, l := range layers {
		sources[l.digest] = bytes.NewReader(l.packed)
		if l.packed == nil {
			sources[l.digest] = iotest.ErrReader(errInterrupted)
		}
	}
	for _, digest := range p.Missing {
		if err == nil {
			err = p.StoreLayer(digest, sources[digest])
		}
	}
	if err == nil {
		err = p.Replicate(w.Context())
	}
	if err == nil {
		w.write(func(tx *fsm.Tx) { tx.PutPushedImage(i) })
	}
	return i, len(p.Missing), err
}

func (w *world) mustPush(layers ...layer) *autoscaling.PushedImage {
	w.Helper()
	i, _, err := w.push("default", layers...)
	if err != nil {
		w.Fatal(err)
	}
	return i
}

func (w *world) wantError(err error, text string) {
	w.Helper()
	if !strings.Contains(fmt.Sprint(err), text) {
		w.Fatalf("got %v, want %q", err, text)
	}
}

var base, code = newLayer(1, 3<<20), newLayer(2, 1<<10)

func TestAPushNeedsAMajorityAndTheOthersFollow(t *testing.T) {
	inWorld(t, func(w *world) {
		w.nodes[1].isDown.Store(true)
		w.nodes[2].isDown.Store(true)
		_, _, err := w.push("default", base, code)
		w.wantError(err, "too few nodes can store the image: node ")

		w.nodes[1].isDown.Store(false)
		if _, missing, err := w.push("default", base, code); missing != 0 || err != nil {
			w.Fatalf("the repeated push sends %d layers: %v", missing, err)
		}
		w.wantFiles(3, 3, 0)

		w.nodes[0].isDown.Store(true)
		w.nodes[2].isDown.Store(false)
		w.pass(2 * passInterval)
		w.wantFiles(3, 3, 3)
	})
}

func TestAnInterruptedPushContinuesAndANamespaceHasOnlyItsOwnLayers(t *testing.T) {
	inWorld(t, func(w *world) {
		if _, _, err := w.push("default", base, layer{digest: code.digest}); !errors.Is(err, errInterrupted) {
			w.Fatal(err)
		}
		w.wantFiles(2, 0, 0)
		for namespace, want := range map[string]int{"default": 1, "other": 2} {
			if _, missing, err := w.push(namespace, base, code, code); missing != want || err != nil {
				w.Errorf("namespace %s sends %d layers, want %d: %v", namespace, missing, want, err)
			}
		}
	})
}

func sparseLayer() layer {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	w.WriteHeader(&tar.Header{Name: "hole", Format: tar.FormatGNU})
	w.Close()
	header := archive.Bytes()[:512]
	header[156] = tar.TypeGNUSparse
	copy(header[483:], "77777777777") // its real size, 8 GiB
	copy(header[148:156], "        ")
	sum := 0
	for _, b := range header {
		sum += int(b)
	}
	copy(header[148:], fmt.Sprintf("%06o\x00", sum))
	return pack(archive.Bytes())
}

func TestARefusedPushLeavesNothingBehind(t *testing.T) {
	for name, c := range map[string]struct {
		last layer
		want string
	}{
		"another digest": {layer{code.digest, newLayer(3, 10).packed}, "has the digest"},
		"cut off":        {layer{code.digest, code.packed[:100]}, "is not a whole tar archive in gzip"},
		"no gzip":        {layer{code.digest, []byte("some text that is long enough")}, "is not a whole tar archive in gzip"},
		"empty":          {layer{code.digest, []byte{}}, "is not a whole tar archive in gzip"},
		"no tar":         {pack(bytes.Repeat([]byte("text"), 200)), "is not a whole tar archive in gzip"},
		"more after it":  {layer{code.digest, append(bytes.Clone(code.packed), "and some more bytes"...)}, "is not a whole tar"},
		"sparse":         {sparseLayer(), "over 100 times its size"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				_, _, err := w.push("default", newLayer(1, 10), c.last)
				w.wantError(err, c.want)
				w.wantFiles(0, 0, 0)
			})
		})
	}
}

func TestALayerThatUnpacksWithoutEndIsRefused(t *testing.T) {
	tier.Soak(t, "builds")
	zeros := pack(make([]byte, 8<<20))
	zeros.packed = bytes.Repeat(zeros.packed, 256) // gzip joins its members
	if err := checkLayer(zeros.digest, bytes.NewReader(zeros.packed)); !strings.Contains(fmt.Sprint(err), "over 100 times its size") {
		t.Fatal(err)
	}
}

func TestAConfigurationMustDescribeAnImageForLinux(t *testing.T) {
	good := string(configOf(code))
	for config, want := range map[string]string{
		"<html>": "is not the configuration of an image",
		strings.Replace(good, "linux", "windows", 1):       "the hosts run linux",
		strings.Replace(good, "amd64", "../..", 1):         "is no architecture",
		strings.Replace(good, code.digest, "sha256:..", 1): "is not the configuration of an image",
		string(configOf()):                    "has 0 layers",
		good + strings.Repeat(" ", maxConfig): "may have 1048576",
	} {
		if _, err := Describe(&autoscaling.Namespace{}, "web", []byte(config)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.60s: got %v, want %q", config, err, want)
		}
	}
}

func TestLayersLeaveSpaceForRaft(t *testing.T) {
	inWorld(t, func(w *world) {
		w.nodes[0].disk.Store(3 << 20)
		_, _, err := w.push("default", code, base)
		w.wantError(err, "the disk of node 0 is too full")
		w.wantFiles(0, 0, 0)

		w.nodes[0].disk.Store(5 << 20)
		w.nodes[1].disk.Store(3 << 20)
		w.nodes[2].disk.Store(3 << 20)
		_, _, err = w.push("default", code, base)
		w.wantError(err, "too few nodes can store the image: the disk of node")
		w.wantFiles(0, 0, 0)

		w.nodes[1].disk.Store(5 << 20)
		first := w.mustPush(code, base)
		w.pass(2 * passInterval)
		w.wantError(errors.New(w.nodes[2].Problem()), "the disk of node 2 is too full")

		w.Log("the layers of a deleted image make way")
		w.write(func(tx *fsm.Tx) { tx.DeletePushedImage(first) })
		second := w.mustPush(newLayer(4, 3<<20))

		w.Log("also if something else has filled the disk")
		w.write(func(tx *fsm.Tx) { tx.DeletePushedImage(second) })
		for _, n := range w.nodes {
			n.disk.Store(1 << 20)
		}
		w.pass(2 * passInterval)
		w.wantFiles(0, 0, 0)
	})
}

func damage(t *testing.T, path string, keepsTime bool) {
	info, _ := os.Stat(path)
	content, _ := os.ReadFile(path)
	content[len(content)/2] ^= 1
	changed := info.ModTime()
	if !keepsTime {
		changed = changed.Add(time.Second)
	}
	if err := errors.Join(os.WriteFile(path, content, 0o600), os.Chtimes(path, changed, changed)); err != nil {
		t.Fatal(err)
	}
}

func (w *world) read(n *node, i *autoscaling.PushedImage, l layer) error {
	f, err := n.Open(w.Context(), i, l.digest)
	if err != nil {
		return err
	}
	defer f.Close()
	content, err := io.ReadAll(f)
	if err == nil && !bytes.Equal(content, l.packed) {
		w.Fatal("other bytes were read without an error")
	}
	return err
}

func TestADamagedLayerIsNoticedAndFetchedAgain(t *testing.T) {
	inWorld(t, func(w *world) {
		i := w.mustPush(code)
		w.pass(2 * passInterval)
		path := func(n int) string { return w.nodes[n].files.path(key{"default", code.digest}) }
		whole, _ := os.ReadFile(path(0))
		wantWhole := func(n int) {
			t.Helper()
			if content, _ := os.ReadFile(path(n)); !bytes.Equal(content, whole) {
				t.Fatalf("node %d has no whole copy", n)
			}
		}

		w.Log("by a read, also if the first copy that it finds is damaged, too")
		damage(t, path(0), true)
		damage(t, path(1), true)
		w.wantError(w.read(w.nodes[0], i, code), "<nil>")
		w.pass(2 * passInterval)
		wantWhole(1)

		w.Log("without a read")
		damage(t, path(1), false)
		os.Truncate(path(0), 10)
		w.pass(2 * passInterval)
		wantWhole(0)
		wantWhole(1)
		damage(t, path(2), true)
		w.pass(verifyInterval + 2*passInterval)
		wantWhole(2)
	})
}

func TestAStopDoesNotWaitForTheCheckOfALayer(t *testing.T) {
	inWorld(t, func(w *world) {
		w.mustPush(base)
		w.settle()
		go w.nodes[0].check(w.Context(), key{"default", base.digest}) // for a load, which goes on
		for _, n := range w.nodes {
			const untilStop = 3 * time.Millisecond
			ctx, cancel := context.WithTimeout(w.Context(), untilStop)
			start := time.Now()
			n.pass(ctx)
			cancel()
			if took := time.Since(start); took > untilStop {
				w.Errorf("the pass of node %s took %s", n.Node, took)
			}
		}
		w.wantFiles(2, 2, 2)
	})
}

// makeUnreadable puts a link to a directory in a file's place. After mend, the link leads to the file.
func (w *world) makeUnreadable(n *node, l layer) (mend func()) {
	path := n.files.path(key{"default", l.digest})
	file := filepath.Join(w.TempDir(), "file")
	target := w.TempDir()
	w.wantError(errors.Join(os.Rename(path, file), os.Symlink(target, path)), "<nil>")
	return func() { w.wantError(errors.Join(os.Remove(target), os.Rename(file, target)), "<nil>") }
}

func TestTheOnlyCopyOutlastsAFailureToReadIt(t *testing.T) {
	inWorld(t, func(w *world) {
		i := w.mustPush(code)
		w.pass(2 * passInterval)
		os.RemoveAll(w.nodes[1].Directory)
		os.RemoveAll(w.nodes[2].Directory)
		mend := w.makeUnreadable(w.nodes[0], code)
		w.pass(2 * passInterval)
		w.wantError(w.read(w.nodes[0], i, code), errUnreadable.Error())
		w.wantError(w.read(w.nodes[1], i, code), "node 0 may: "+errUnreadable.Error())
		if !w.nodes[0].IsMissing(i) {
			w.Fatal("the layer does not count as missing")
		}
		mend()
		w.pass(rereadInterval + 2*passInterval)
		w.wantFiles(2, 2, 2)
		w.wantError(w.read(w.nodes[0], i, code), "<nil>")
	})
}

func TestAnUnreadableLayerIsReplacedByAnotherNodeOrAPush(t *testing.T) {
	inWorld(t, func(w *world) {
		i := w.mustPush(code)
		w.pass(2 * passInterval)
		w.makeUnreadable(w.nodes[0], code)
		w.wantError(w.read(w.nodes[0], i, code), "<nil>")

		for _, n := range w.nodes {
			w.makeUnreadable(n, code)
		}
		w.pass(2 * passInterval)
		w.mustPush(code)
		for _, n := range w.nodes {
			w.wantError(w.read(n, i, code), "<nil>")
		}
	})
}

func TestALayerIsLostOnlyIfAllNodesSaySo(t *testing.T) {
	inWorld(t, func(w *world) {
		i := w.mustPush(code)
		w.nodes[2].isDown.Store(true)
		w.pass(passInterval)
		for _, n := range w.nodes {
			os.RemoveAll(n.Directory)
		}
		w.wantError(w.read(w.nodes[0], i, code), "node 2 may")
		w.nodes[2].isDown.Store(false)
		w.pass(2 * passInterval)
		if err := w.read(w.nodes[0], i, code); !errors.Is(err, ErrLost) || !w.nodes[0].IsMissing(i) {
			w.Fatalf("got %v", err)
		}
		w.mustPush(code)
		if w.nodes[0].IsMissing(i) {
			w.Fatal("it is missing after a push")
		}
	})
}

func TestUnnamedLayersGoAfterADayUnlessTheStateMayLackRecords(t *testing.T) {
	inWorld(t, func(w *world) {
		w.mustPush(code)
		old := w.mustPush(code, newLayer(3, 10))
		hold := func(h *autoscaling.Hold) {
			w.write(func(tx *fsm.Tx) {
				c := *tx.Cluster()
				c.Hold = h
				tx.PutCluster(&c)
			})
		}
		w.write(func(tx *fsm.Tx) { tx.DeletePushedImage(old) })
		w.pass(unnamedLife - time.Minute)
		hold(&autoscaling.Hold{})
		w.nodes[2].isBehind.Store(true)
		w.pass(time.Hour)
		w.wantFiles(4, 4, 4)
		hold(nil)
		w.pass(2 * passInterval)
		w.wantFiles(2, 2, 4)
	})
}

func TestUnnamedLayersDoNotOutgrowTheQuota(t *testing.T) {
	inWorld(t, func(w *world) {
		w.write(func(tx *fsm.Tx) {
			quotas := []autoscaling.Quota{{Name: autoscaling.QuotaImageMiB, Limit: 1}}
			tx.PutNamespace(&autoscaling.Namespace{Meta: autoscaling.Meta{ID: "default"}, Quotas: quotas})
		})
		w.push("default", base, layer{digest: code.digest})
		w.wantFiles(2, 0, 0)
		w.pass(overQuotaLife + 2*passInterval)
		w.wantFiles(0, 0, 0)
	})
}

func TestANodeLeavesWhenTheOthersHaveItsLayers(t *testing.T) {
	inWorld(t, func(w *world) {
		w.nodes[2].disk.Store(1 << 20)
		w.mustPush(base)
		w.pass(2 * passInterval)
		w.wantError(w.nodes[0].MayLeave(w.Context(), "0"), "a majority of the other nodes still lacks")
		w.wantError(w.nodes[0].MayLeave(w.Context(), "1"), "a majority of the other nodes still lacks")
		w.wantError(w.nodes[0].MayLeave(w.Context(), "2"), "<nil>")
		w.nodes[1].isDown.Store(true)
		w.wantError(w.nodes[0].MayLeave(w.Context(), "1"), "<nil>")
		w.nodes[1].isDown.Store(false)
		w.nodes[2].disk.Store(0)
		w.pass(2 * passInterval)
		w.wantError(w.nodes[0].MayLeave(w.Context(), "1"), "<nil>")
	})
}
