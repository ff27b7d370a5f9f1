package docker

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// Containers reach a service name through a relay: an HAProxy on their own host, which forwards to the service's instances
// (its targets). A firewall between two hosts can break that path while the leader still reaches the target. Relays make no
// health checks, so the leader finds a broken path from their counters of connection attempts, which this file reads.

const relayStatsScript = `echo "show stat" | nc -w 5 ` + relayAPIHost + " " + relayAPIPort

// NameAttempts implements providers.NameKeeper. It returns the counters of the host's relay in the order of name.Targets.
// They are zero for a target that the relay leaves out, or reaches at another address than Target.Address.
func (p *Provider) NameAttempts(
	ctx context.Context, host, cluster, namespace string, name providers.ServiceName,
) ([]providers.NameAttempts, error) {
	return call(p, host, func(e *engine) ([]providers.NameAttempts, error) {
		stats, _, err := e.runInRelay(ctx, scope{cluster, namespace}.relayName(name.Name), relayStatsScript)
		if err != nil {
			return nil, err
		}
		byAddress, err := parseAttempts(stats)
		if err != nil {
			return nil, fmt.Errorf("host %s: read the counters of the relay of %s: %w", host, name.Name, err)
		}
		var all []providers.NameAttempts
		for _, t := range name.Targets {
			all = append(all, byAddress[t.Address.String()])
		}
		return all, nil
	})
}

// parseAttempts reads the enabled servers of "show stat", by address. HAProxy counts a failed attempt as a retry, as a
// redispatch or, if it was the last, as an error.
func parseAttempts(stats string) (map[string]providers.NameAttempts, error) {
	rows, err := csv.NewReader(strings.NewReader(stats)).ReadAll()
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return nil, errors.New("it does not respond")
	}
	column := map[string]int{}
	for _, title := range []string{"addr", "status", "connect", "wretr", "wredis", "econ"} {
		column[title] = slices.Index(rows[0], title)
		if column[title] < 0 {
			return nil, fmt.Errorf("they lack the column %s", title)
		}
	}
	byAddress := map[string]providers.NameAttempts{}
	for _, row := range rows[1:] {
		address := row[column["addr"]]
		if address == "" || row[column["status"]] == "MAINT" {
			continue
		}
		count := func(title string) int64 {
			n, _ := strconv.ParseInt(row[column[title]], 10, 64) // a server has a number in each of these
			return n
		}
		byAddress[address] = providers.NameAttempts{
			Begun:  count("connect"),
			Failed: count("wretr") + count("wredis") + count("econ"),
		}
	}
	return byAddress, nil
}
