// Command as-webapp is the application of "asserver example-app" as a small program for images, with a database. Package
// internal/server/webapp lists its environment variables. It has one more:
//
//	DATABASE_URL       a PostgreSQL database with a table visits, in which each request is noted
//
// On SIGTERM it finishes the open requests and ends.
package main

import (
	"context"
	"log"
	"os/signal"
	"syscall"

	"github.com/asctl/as/internal/server/webapp"
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	db, err := connect()
	if err != nil {
		return err
	}
	if db == nil {
		return webapp.Run(ctx, nil)
	}
	return webapp.Run(ctx, func(ctx context.Context) error { return visit(ctx, db) })
}
