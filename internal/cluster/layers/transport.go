package layers

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// The nodes speak HTTP over connections that have proved to be of the cluster:
//
//	GET  /files              the keys of the node's files
//	GET  /files/STORE/DIGEST the compressed content, with its digest in digestHeader
//	POST /fetch              a fetchRequest; the response comes when the node has the files
const (
	digestHeader = "As-Digest"

	callTimeout    = time.Hour
	idleConnection = 30 * time.Second
	// watchInterval is how often a call checks that its node still takes part in the cluster.
	watchInterval = time.Second
	maxErrorText  = 1 << 10
)

var (
	errNotThere = errors.New("it does not have the layer")
	errSilent   = errors.New("it does not respond")
)

// diskFull is the refusal of another node.
type diskFull string

func (d diskFull) Error() string { return string(d) }

// fetchRequest has the files of an image that is being pushed.
type fetchRequest struct {
	Store string              `json:"store"`
	Files []autoscaling.Layer `json:"files"`
}

func newClient(dial func(context.Context, string) (net.Conn, error)) *http.Client {
	return &http.Client{Transport: &http.Transport{
		IdleConnTimeout: idleConnection, DisableCompression: true,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			host, _, _ := net.SplitHostPort(address)
			node, _ := hex.DecodeString(host) // call has encoded it, since an id need not be a host name
			return dial(ctx, string(node))
		},
	}}
}

// call sends a GET, or with a request a POST, and passes a successful response to read. It fails when the node falls
// silent, however long a transfer takes.
func (k *Keeper) call(ctx context.Context, to Peer, path string, request any, read func(*http.Response) error) error {
	if !to.Works {
		return errSilent
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	watching.Go(func() { k.watch(ctx, to.ID, fail) })

	method := http.MethodGet
	var body bytes.Buffer
	if request != nil {
		method = http.MethodPost
		_ = json.NewEncoder(&body).Encode(request) // its types have no invalid values
	}
	r, err := http.NewRequestWithContext(ctx, method, "http://"+hex.EncodeToString([]byte(to.ID))+path, &body)
	if err != nil {
		return err
	}
	response, err := k.client.Do(r)
	if err != nil {
		return errors.Unwrap(err) // without the URL
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errorOf(response)
	}
	return read(response)
}

func (k *Keeper) watch(ctx context.Context, node string, fail context.CancelCauseFunc) {
	works := func(p Peer) bool { return p.ID == node && p.Works }
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(watchInterval):
		}
		if !slices.ContainsFunc(k.Peers(), works) {
			fail(errSilent)
		}
	}
}

func errorOf(response *http.Response) error {
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxErrorText))
	text := strings.TrimSpace(string(body))
	switch response.StatusCode {
	case http.StatusNotFound:
		return errNotThere
	case http.StatusInsufficientStorage:
		return diskFull(text)
	}
	return errors.New(text)
}

// Serve answers the other nodes until ctx ends.
func (k *Keeper) Serve(ctx context.Context, l net.Listener) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /files", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(k.files.usable()) // the caller sees a failure
	})
	mux.HandleFunc("GET /files/{store}/{digest}", k.serveFile)
	// A fetch outlasts its caller, who waits only for a majority.
	mux.HandleFunc("POST /fetch", func(w http.ResponseWriter, r *http.Request) { k.serveFetch(ctx, w, r) })

	var handlers sync.RWMutex // each has a read lock
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		handlers.RLock()
		defer handlers.RUnlock()
		if ctx.Err() != nil {
			panic(http.ErrAbortHandler)
		}
		mux.ServeHTTP(w, r)
	})}
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	_ = server.Serve(l) // it ends with the listener
	_ = server.Close()
	handlers.Lock()
	defer handlers.Unlock()
}

func (k *Keeper) serveFile(w http.ResponseWriter, r *http.Request) {
	file := key{r.PathValue("store"), r.PathValue("digest")}
	if k.files.isUnreadable(file) { // which is not lost
		http.Error(w, errUnreadable.Error(), http.StatusInternalServerError)
		return
	}
	if !file.isValid() || !k.files.has(file) {
		http.NotFound(w, r)
		return
	}
	f, err := k.open(file)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	defer f.Close()
	w.Header().Set(digestHeader, f.Digest)
	w.Header().Set("Content-Length", strconv.FormatInt(f.Size, 10))
	_, _ = io.Copy(w, f) // the caller checks the digest
}

func (k *Keeper) serveFetch(ctx context.Context, w http.ResponseWriter, r *http.Request) {
	var request fetchRequest
	err := json.NewDecoder(r.Body).Decode(&request)
	if err == nil {
		err = k.fetchAll(ctx, request)
	}
	if isRefusal(err) {
		http.Error(w, err.Error(), http.StatusInsufficientStorage)
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// fetchAll fetches the files of a push. If they do not fit, it keeps none of them.
func (k *Keeper) fetchAll(ctx context.Context, request fetchRequest) (err error) {
	isInvalid := func(l autoscaling.Layer) bool { return !key{request.Store, l.Digest}.isValid() }
	if slices.ContainsFunc(request.Files, isInvalid) {
		return errors.New("a file has an invalid name")
	}
	c := k.claim(request.Store, request.Files)
	defer func() { c.release(isRefusal(err)) }()
	for _, l := range request.Files {
		if err := k.fetch(ctx, key{request.Store, l.Digest}, l.Size); err != nil {
			return err
		}
	}
	return nil
}
