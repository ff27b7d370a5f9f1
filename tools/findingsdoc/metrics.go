package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/server"
	"github.com/asctl/as/internal/trust/pki"
)

// description matches the name, the help and the variable labels in the text of a prometheus.Desc.
var description = regexp.MustCompile(`fqName: "(autoscaling_.*?)", help: "(.*?)", .*variableLabels: \{(.*?)\}`)

// nodeMetrics returns the rows for a node with every part that has metrics. The node is not started.
func nodeMetrics() (string, error) {
	directory, err := os.MkdirTemp("", "findingsdoc")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(directory)
	c := server.DefaultConfig()
	c.Dev, c.DataDir, c.Audit.File = true, directory, filepath.Join(directory, "audit.jsonl")
	if err := errors.Join(c.PrepareDev(), addCertificates(&c, filepath.Join(directory, "pki"))); err != nil {
		return "", err
	}
	node, err := server.New(c, hclog.NewNullLogger())
	if err != nil {
		return "", err
	}
	return metricRows(node.DescribeMetrics())
}

func addCertificates(c *server.Config, directory string) error {
	ca, err := pki.Init(directory, c.ClusterName, time.Now())
	if err != nil {
		return err
	}
	authority, err := pki.Open(directory)
	if err != nil {
		return err
	}
	file, err := authority.IssueNode(c.NodeID, nil, time.Now())
	c.TLS.Files = pki.Files{Certificate: file, Key: strings.TrimSuffix(file, ".pem") + "-key.pem", Authority: ca}
	return err
}

func metricRows(metrics []*prometheus.Desc) (string, error) {
	var rows []string
	for _, d := range metrics {
		if found := description.FindStringSubmatch(d.String()); found != nil {
			name, help, labels := found[1], found[2], strings.ReplaceAll(found[3], ",", ", ")
			if help == "" {
				return "", fmt.Errorf("metric %s has no help", name)
			}
			rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |", name, labels, help))
		}
	}
	slices.Sort(rows)
	return strings.Join(rows, "\n"), nil
}
