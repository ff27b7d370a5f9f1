package server

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
)

func TestADevNodeSaysSoInItsStatus(t *testing.T) {
	c := dev(t)
	run(t, c)
	waitForReadyz(t, c, func(text string) bool { return strings.HasPrefix(text, "200\n") })
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.HTTPAddr+"/v1/cluster", nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	status, err := io.ReadAll(response.Body)
	if err != nil || !regexp.MustCompile(`"dev": *true`).Match(status) {
		t.Errorf("the status is %s, %v", status, err)
	}
}
