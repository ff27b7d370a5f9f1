package webapp

import (
	"net/http"
	"strings"
	"testing"
)

func TestAnUnknownFaultIsRefused(t *testing.T) {
	if _, err := withFault(http.NotFoundHandler(), "error"); err == nil || !strings.Contains(err.Error(), `FAULT="error"`) {
		t.Errorf("got %v", err)
	}
}
