// Pooled is a web server that keeps as many connections to PostgreSQL as its first argument says. It opens them at its
// start, and exits if one is refused. With LAZY, requests open them, and get status 500 if that fails.
package main

import (
	"context"
	"log"
	"net/http"
	"os"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"
)

func connect() (*pgconn.PgConn, error) {
	return pgconn.Connect(context.Background(), "postgres://app:word@db/postgres?sslmode=disable")
}

func main() {
	size, err := strconv.Atoi(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	pool := make(chan *pgconn.PgConn, size)
	for range size {
		var c *pgconn.PgConn
		if os.Getenv("LAZY") == "" {
			c, err = connect()
		}
		if err != nil {
			log.Fatal(err)
		}
		pool <- c
	}
	http.HandleFunc("/rows", func(w http.ResponseWriter, r *http.Request) {
		var err error
		c := <-pool
		if c == nil {
			c, err = connect()
		}
		if err == nil {
			err = c.Ping(context.WithoutCancel(r.Context()))
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
		pool <- c
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
