package probe

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/autoscaling/text"
)

// maxQueuesLine bounds what is stored of a check's output.
const maxQueuesLine = 4 << 10

// QueuesIn returns the sorted names of the last line "as-queues: mail exports". A warning on standard error may follow it.
func QueuesIn(output string) (names []string) {
	for line := range strings.Lines(output) {
		if list, ok := strings.CutPrefix(line, "as-queues:"); ok && len(list) <= maxQueuesLine {
			names = strings.Fields(strings.ToValidUTF8(list, "?"))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// taskCountBits bounds a count, so that no sum of them overflows.
const taskCountBits = 44

// TasksIn returns the totals of the last line "as-tasks: ENDED FAILED". The error quotes that line.
func TasksIn(output string) (totals autoscaling.TaskCounts, isFound bool, err error) {
	var last string
	for line := range strings.Lines(output) {
		if strings.HasPrefix(line, "as-tasks:") {
			last = strings.TrimSpace(strings.ToValidUTF8(line, "?"))
		}
	}
	if last == "" {
		return totals, false, nil
	}
	endedWord, failedWord, _ := strings.Cut(strings.Join(strings.Fields(strings.TrimPrefix(last, "as-tasks:")), " "), " ")
	ended, endedErr := strconv.ParseUint(endedWord, 10, taskCountBits)
	failed, failedErr := strconv.ParseUint(failedWord, 10, taskCountBits)
	switch {
	case endedErr != nil, failedErr != nil:
		return totals, false, fmt.Errorf("the line does not have two whole numbers: %s", last)
	case failed > ended:
		return totals, false, fmt.Errorf("the line has more failed tasks than ended ones: %s", last)
	}
	return autoscaling.TaskCounts{Ended: int64(ended), Failed: int64(failed)}, true, nil
}

// IsBusy returns what the server at address says to a GET of the path: with status 200, a number above 0 or true is
// busy, and 0 or false is idle. Anything else is an error, which does not quote the body: the path may be any of the program.
func IsBusy(ctx context.Context, address, path string, timeout time.Duration) (bool, error) {
	var body []byte
	err := within(ctx, address, timeout, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
		if err != nil {
			return err
		}
		request.Header.Set("User-Agent", "as-busy-check")
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf(phrase.Answered+"%s", path, text.Short(response.Status, maxStatusBytes))
		}
		body, err = io.ReadAll(io.LimitReader(response.Body, maxBodyBytes))
		return err
	})
	if err != nil {
		return false, err
	}
	word := strings.ToLower(strings.TrimSpace(string(body)))
	number, err := strconv.ParseFloat(word, 64)
	switch {
	case len(body) == maxBodyBytes:
	case word == "true", word == "false":
		return word == "true", nil
	case err == nil && number >= 0:
		return number > 0, nil
	}
	return false, fmt.Errorf("the response to GET %s is not true, false or a number of at least 0", path)
}
