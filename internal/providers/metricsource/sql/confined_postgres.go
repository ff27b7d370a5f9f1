package sql

import (
	"database/sql/driver"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/asctl/as/internal/providers/metricsource/service"
)

// maxMessage bounds a message of the server. The driver allocates what its header announces.
const maxMessage = 1 << 20

var (
	postgresURL    = regexp.MustCompile(`^postgres(?:ql)?://([^:@/]+)(?::([^@/]*))?@([^@/?]+)(?:/([^@?]*))?(?:\?([^@]*))?$`)
	postgresHost   = regexp.MustCompile(`^([\w.-]+|\[[0-9A-Fa-f:.]+\])(?::(\d+))?$`)
	errPostgresURL = errors.New("must be postgres://USER[:PASSWORD]@HOST[:PORT][/DATABASE], with special characters escaped as in %40")

	// The parameters that a tenant may set: those that the driver reads, and those that it passes to the server.
	driverParameters  = []string{"channel_binding", "connect_timeout", "sslmode", "target_session_attrs"}
	sessionParameters = []string{"application_name", "options", "search_path", "timezone"}
)

// neutralSettings replace all that the driver would take from the node's environment and home directory.
const neutralSettings = "passfile='' sslcert='' sslkey='' sslrootcert='' sslpassword='' sslcertmode=disable sslmode=prefer " +
	"sslsni=1 sslnegotiation=postgres connect_timeout=0 target_session_attrs=any channel_binding=prefer require_auth='' " +
	"min_protocol_version='' max_protocol_version=''"

// confinedPostgres gives the driver a connection string of its own making, so that the two cannot read it differently.
func confinedPostgres(dsn string, dial service.Dial) (driver.Connector, error) {
	settings, err := readPostgresURL(dsn)
	if err != nil {
		return nil, err
	}
	pairs := []string{neutralSettings}
	quote := strings.NewReplacer(`\`, `\\`, `'`, `\'`)
	for key, value := range settings {
		pairs = append(pairs, fmt.Sprintf("%s='%s'", key, quote.Replace(value)))
	}
	config, err := pgx.ParseConfig(strings.Join(pairs, " "))
	if err != nil { // the error may quote the password
		return nil, fmt.Errorf("has an invalid port, or an invalid value of one of %s", strings.Join(driverParameters, ", "))
	}
	maps.DeleteFunc(config.RuntimeParams, func(key, _ string) bool { return settings[key] == "" })
	config.MaxProtocolMessageBodyLen = maxMessage
	return postgresConnector(config, dial), nil
}

// readPostgresURL returns the keywords of a URL. It always has those of the address and the login.
func readPostgresURL(dsn string) (map[string]string, error) {
	parts := postgresURL.FindStringSubmatch(dsn)
	if parts == nil {
		return nil, errPostgresURL
	}
	var hosts, ports []string
	for address := range strings.SplitSeq(parts[3], ",") {
		match := postgresHost.FindStringSubmatch(address)
		if match == nil {
			return nil, errPostgresURL
		}
		hosts = append(hosts, strings.Trim(match[1], "[]"))
		ports = append(ports, match[2])
	}
	if err := checkParameters(parts[5], slices.Concat(driverParameters, sessionParameters)); err != nil {
		return nil, err
	}
	settings := map[string]string{
		"user": parts[1], "password": parts[2], "host": strings.Join(hosts, ","), "port": strings.Join(ports, ","), "dbname": parts[4],
	}
	for pair := range strings.SplitSeq(parts[5], "&") {
		if name, value, ok := strings.Cut(pair, "="); ok {
			settings[name] = value
		}
	}
	for key, escaped := range settings {
		value, err := url.PathUnescape(escaped)
		if err != nil {
			return nil, errPostgresURL
		}
		settings[key] = value
	}
	return settings, nil
}
