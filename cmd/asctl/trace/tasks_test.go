package trace

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestTasksAreReadAsPeopleWriteThem(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{
		"@,90\n@,90":                                 "0s+1m30s 0s+1m30s",
		"2026-03-02 09:01,1\n@,2":                    "0s+2s 1m0s+1s",
		"@,1m30s\n@,250ms\n@,1.5 min\n@,1h 5m":       "0s+1m30s 0s+250ms 0s+1m30s 0s+1h5m0s",
		"@|00:01:30.5\n@|1 day 02:00:00":             "0s+1m30.5s 0s+26h0m0s",
		"id,time,queue,durationMs\n7,@,mail,1500":    "0s+1.5s",
		"Zeit;Dauer (min)\n@;1,5":                    "0s+1m30s",
		"date,at,took\n2026-03-02,09:00:00,00:00:05": "0s+5s",
		"2026-10-25 01:00,1\n2026-10-25 01:30,1\n2026-10-25 02:30,1\n2026-10-25 02:30,2": "1h30m0s+1s 1h30m0s+2s",

		"time,id\n@,7": `the column "id" is read as`,
		"@;1,500":      "ambiguous",
		"@,5\n@,1:30":  `f:2:2: "1:30" is not a duration`,
		"@,5 kB":       `f:1:2: "5 kB" is not a duration`,
		"@,5\n@,":      "f:2:2: the task has no duration",
		"@,-5":         "not between 0 and 30 days",
		"@,1e300":      "not between 0 and 30 days",
	} {
		var got []string
		o := Options{Zone: berlin, Warn: func(warning string) { got = append(got, warning) }}
		tasks, err := ReadTasks("f", strings.NewReader(strings.ReplaceAll(file, "@", "2026-03-02 09:00")), o)
		if err != nil {
			got = append(got, err.Error())
		}
		for _, task := range tasks {
			got = append(got, fmt.Sprintf("%s+%s", task.Time.Sub(tasks[0].Time), task.Duration))
		}
		if !strings.Contains(strings.Join(got, " "), want) {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}
