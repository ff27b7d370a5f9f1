package webapp

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"
)

// slowResponse is the time that the fault slow adds to each request.
const slowResponse = 500 * time.Millisecond

// signature returns the body of a response: the instance, and the version if there is one.
func signature() string {
	return strings.TrimSpace(os.Getenv("AS_INSTANCE") + " " + os.Getenv("VERSION"))
}

// withVersion adds the header Version to all responses.
func withVersion(next http.Handler) http.Handler {
	version := os.Getenv("VERSION")
	if version == "" {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Version", version)
		next.ServeHTTP(w, r)
	})
}

// withFault returns the handler of a version that a deploy should roll back. With errors and slow it passes its health
// check, so only its traffic shows that it is bad.
func withFault(next http.Handler, fault string) (http.Handler, error) {
	switch fault {
	case "":
		return next, nil
	case "exit":
		return nil, errors.New("this version cannot start")
	case "unready", "errors", "slow":
	default:
		return nil, fmt.Errorf("FAULT=%q is none of exit, unready, errors and slow", fault)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch isCheck := r.URL.Path == "/healthz"; {
		case fault == "unready":
			http.Error(w, signature(), http.StatusServiceUnavailable)
		case fault == "errors" && !isCheck:
			http.Error(w, signature(), http.StatusInternalServerError)
		case fault == "slow" && !isCheck:
			time.Sleep(slowResponse)
			fallthrough
		default:
			next.ServeHTTP(w, r)
		}
	}), nil
}
