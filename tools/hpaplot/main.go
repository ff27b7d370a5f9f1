// Hpaplot draws docs/pictures/hpa.svg from the results of `make bench-hpa`:
//
//	go run ./tools/hpaplot bench/results/20270108-140802.json > docs/pictures/hpa.svg
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
)

// scores are those of one scaler with one kind of load. The lists have one element for each seed.
type scores struct {
	Load, Scaler string
	IsAS         bool
	Costs, Harms []float64
}

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "hpaplot:", err)
		os.Exit(1)
	}
}

func run(files []string, out io.Writer) error {
	if len(files) != 1 {
		return fmt.Errorf("want one JSON file with the results of `make bench-hpa`, and got %d", len(files))
	}
	text, err := os.ReadFile(files[0])
	if err != nil {
		return err
	}
	all, err := parse(text)
	if err != nil {
		return fmt.Errorf("%s: %w", files[0], err)
	}
	return drawPicture(out, all)
}

func parse(text []byte) ([]scores, error) {
	var results struct{ Scalers []scores }
	if err := json.Unmarshal(text, &results); err != nil {
		return nil, err
	}
	if len(results.Scalers) == 0 {
		return nil, errors.New("it has no results of `make bench-hpa`")
	}
	for _, s := range results.Scalers {
		if len(s.Costs) == 0 || len(s.Costs) != len(s.Harms) {
			return nil, fmt.Errorf("%q has %d costs and %d harms, and needs one of each for each seed", s.Scaler, len(s.Costs), len(s.Harms))
		}
	}
	return results.Scalers, nil
}
