package month

import (
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
)

// receiver keeps what is posted to it: the cluster's alerts at /alerts, the runs of tasks at /tasks, and the starts of
// services at /starts.
type receiver struct {
	url string

	mu     sync.Mutex
	bodies map[string][]string // by path
	gate   chan struct{}       // tasks run until it is closed; nil: they end at once
}

func (w *world) startReceiver() {
	listener, err := net.Listen("tcp", ownAddress+":0")
	w.must(err)
	w.receiver = &receiver{url: "http://" + listener.Addr().String(), bodies: map[string][]string{}}
	server := &http.Server{Handler: w.receiver}
	go server.Serve(listener)
	w.Cleanup(func() { server.Close() })
}

func (r *receiver) ServeHTTP(_ http.ResponseWriter, request *http.Request) {
	body, _ := io.ReadAll(request.Body) // a part is judged, too
	r.mu.Lock()
	r.bodies[request.URL.Path] = append(r.bodies[request.URL.Path], string(body))
	gate := r.gate
	r.mu.Unlock()
	if gate != nil && request.URL.Path == "/tasks" {
		<-gate
	}
}

// holdTasks keeps tasks running until the returned function is called.
func (r *receiver) holdTasks() (finish func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	gate := make(chan struct{})
	r.gate = gate
	return sync.OnceFunc(func() { close(gate) })
}

func (r *receiver) received(path string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.bodies[path])
}
