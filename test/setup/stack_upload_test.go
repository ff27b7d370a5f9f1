package setup_test

import (
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/asctl/as/test/rig"
)

const uploadBytes = 5 << 20

// slowUploadsBlockNobody visits the shop while each of its two instances waits for the rest of an upload.
func (s *site) slowUploadsBlockNobody() {
	client := s.client(shop, s.nodes[0])
	client.Timeout = 2 * rig.Timeout
	defer client.CloseIdleConnections()
	for receivers := range 2 {
		defer s.startUpload(client)()
		s.await(s.You, "asctl instance exec redis -- redis-cli scard receivers", fmt.Sprintf("^%d$", receivers+1))
	}
	s.you("curl -fsS -m 10 --fail-early 'https://"+shop+"/?[1-4]'", "^(v1\n){4}$")
	time.Sleep(35 * time.Second) // gunicorn kills a worker that is silent for 30 s
}

// startUpload sends the start of a body. finish sends the rest, and fails the test unless the shop has read it all.
func (s *site) startUpload(client *http.Client) (finish func()) {
	const start = 64 << 10
	body, sender := io.Pipe()
	request, err := http.NewRequestWithContext(s.Context(), http.MethodPost, "https://"+shop+"/upload", body)
	s.must(err)
	request.ContentLength = uploadBytes
	var upload sync.WaitGroup
	upload.Go(func() {
		response, err := client.Do(request)
		if err != nil {
			s.Errorf("upload: %v", err)
			return
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		if string(text) != fmt.Sprint(uploadBytes, " bytes") {
			s.Errorf("upload: %s: %q, %v", response.Status, text, err)
		}
	})
	_, _ = sender.Write(make([]byte, start)) // the request reports a failure
	return func() {
		_, _ = sender.Write(make([]byte, uploadBytes-start))
		sender.Close()
		upload.Wait()
	}
}
