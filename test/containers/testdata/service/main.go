// Command service is each service of a Compose project. It exits unless it can resolve the names in PEERS.
//
//	service db        keeps the lines that are posted to it in /data, and returns them
//	service migrate   posts a line, and ends after five seconds; it fails if SCHEMA is "bad"
//	service web       returns the variable KEY and the lines of the database
package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"time"
)

const (
	database = "http://db:5432/"
	rows     = "/data/rows"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	log.SetFlags(0)
	for name := range strings.FieldsSeq(os.Getenv("PEERS")) {
		if _, err := net.LookupHost(name); err != nil {
			log.Fatalf("cannot resolve %s: %v", name, err)
		}
	}
	switch os.Args[1] {
	case "db":
		log.Fatal(http.ListenAndServe(":5432", http.HandlerFunc(serveRows)))
	case "migrate":
		schema := os.Getenv("SCHEMA")
		_ = must(http.Post(database, "text/plain", strings.NewReader(" schema-"+schema))).Body.Close()
		if schema == "bad" {
			log.Fatal("the column exists already in ", os.Getenv("URL"))
		}
		time.Sleep(5 * time.Second)
	case "web":
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(servePage)))
	}
}

func serveRows(w http.ResponseWriter, r *http.Request) {
	f := must(os.OpenFile(rows, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600))
	defer func() { _ = f.Close() }()
	must(io.Copy(f, r.Body))
	_, _ = w.Write(must(os.ReadFile(rows)))
}

func servePage(w http.ResponseWriter, _ *http.Request) {
	response, err := http.Get(database)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer func() { _ = response.Body.Close() }()
	fmt.Fprint(w, os.Getenv("KEY"))
	_, _ = io.Copy(w, response.Body)
}
