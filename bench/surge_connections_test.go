package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/postgrestest"
)

const (
	// An instance has connectedThreads, each of which keeps a connection. It completes 10 requests a second.
	connectedThreads = 8
	maxConnections   = 25
	connectedRate    = 8 // before and after the fivefold load

	connectionsJudgedFrom = 5 * time.Minute
	connectionsFallAt     = 7 * time.Minute
	connectionsLength     = connectionsFallAt + 50*time.Second
)

// connectionsCase sets a group with a rule against the fixed sizes on either side of the database's limit.
func connectionsCase() surgeCase {
	groups := []*surgeGroup{{name: "connections", hasRule: true}, {name: "size-3", size: 3}, {name: "size-4", size: 4}}
	for _, g := range groups {
		g.rate = 5 * connectedRate
		g.usesPostgres = true
	}
	return surgeCase{groups, func(g *surgeGroup) []surgeGoal {
		served := func(g *surgeGroup) float64 { return float64(g.count(connectionsJudgedFrom, connectionsFallAt).served) }
		best := max(served(groups[1]), served(groups[2]))
		after := g.count(connectionsFallAt, connectionsLength)
		return []surgeGoal{
			{
				what: "served from the sixth minute on, against the best fixed size", unit: "×",
				value: served(g) / best, limit: 0.95, isMinimum: true,
			},
			{what: "failed after the load fell", unit: "%", value: 100 * float64(after.failed()) / float64(after.offered), limit: 1},
		}
	}}
}

// startPostgres returns the DSN of a new server that takes maxConnections.
func startPostgres(t *testing.T) string {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	server, err := postgrestest.New()
	must(err)
	t.Cleanup(server.Close)
	admin, err := server.Admin(t.Context())
	must(err)
	_, err = admin.Exec(t.Context(), fmt.Sprint("ALTER SYSTEM SET max_connections = ", maxConnections))
	must(err)
	must(admin.Close(t.Context()))
	server.Kill()
	must(server.Start())
	return server.DSN("postgres")
}
