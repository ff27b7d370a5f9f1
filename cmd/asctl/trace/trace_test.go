package trace

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

func shown(t simulate.Trace) string {
	var rows []string
	for i, at := range t.Times {
		rows = append(rows, fmt.Sprintf("%s=%g", at.Std().Format("01-02T15:04"), t.Loads[i]))
	}
	return strings.Join(rows, " ")
}

func zone(name string) *time.Location {
	z, err := autoscaling.ParseZone(name)
	if err != nil {
		panic(err)
	}
	return z
}

func utf16(order unicode.Endianness, bom unicode.BOMPolicy, text string) string {
	encoded, _ := unicode.UTF16(order, bom).NewEncoder().String(text)
	return encoded
}

const (
	plain = "time,load\n2026-04-13T00:00:00Z,1234.5\n2026-04-13T13:05:00Z,7\n"
	both  = "04-13T00:00=1234.5 04-13T13:05=7"
)

var readable = []struct {
	name, file string
	options    Options
	want       string // "": both
}{
	{name: "plain", file: plain},
	{name: "BOM and CRLF", file: "\ufeff" + strings.ReplaceAll(plain, "\n", "\r\n")},
	{name: "CR", file: strings.ReplaceAll(plain, "\n", "\r")},
	{name: "UTF-16 LE", file: utf16(unicode.LittleEndian, unicode.UseBOM, strings.ReplaceAll(plain, ",", "\t"))},
	{name: "UTF-16 BE without a BOM", file: utf16(unicode.BigEndian, unicode.IgnoreBOM, plain)},
	{name: "no header, any order, a repeated row", file: "2026-04-13 13:05,7\n2026-04-13,1234.5\n2026-04-13 13:05,7"},
	{name: "titles, comments and empty rows", file: "Load of \"web\"\nExported,2026-05-01\n,\n\nTIME , Load\n\n 2026-04-13T00:00Z , 1234.5\n,\n# later\n2026-04-13T13:05Z,7\n\n"},
	{name: "load before time", file: "load,time\n1234.5,2026-04-13T02:00:00+02:00\n7,2026-04-13 13:05:00 UTC\n"},
	{name: "joined exports", file: "time,load\n2026-04-13T00:00:00Z,1234.5\ntime,load\n2026-04-13T13:05:00Z,7\n"},
	{name: "Unix seconds", file: "1776038400,1234.5\n1776085500.000,7\n"},
	{name: "Unix milliseconds and nanoseconds", file: "1776038400000,1.2345e3\n1776085500000000000,7\n"},
	{name: "a load as large as a Unix time", file: "bytes,ts\n1700000000,1776038400\n1,1776085500\n", want: "04-13T00:00=1.7e+09 04-13T13:05=1"},
	{name: "Grafana", file: "\"Time\",\"sum(rate(requests{job=\"\"web\"\"}[1m]))\"\r\n2026-04-13 00:00:00,1234.5 req/s\r\n2026-04-13 13:05:00,7 req/s"},
	{name: "Grafana for Excel", file: "\ufeffsep=;\r\n\"Time\";\"web\"\r\n2026-04-13 00:00:00;1234,5\r\n2026-04-13 13:05:00;7\r\n"},
	{name: "Grafana, titles that are numbers", file: "Time,500,200\n1776038400000,undefined,1234.5\n1776085500000,3,7\n", options: Options{Column: "200"}},
	{name: "Grafana 5, series as rows", options: Options{Column: "web"}, file: "\"Series\";\"Time\";\"Value\"\n\"api\";\"2026-04-13T11:00:00+11:00\";null\n" +
		"\"web\";\"2026-04-13T11:00:00+11:00\";1,234.5\n\"web\";\"2026-04-14T00:05:00+11:00\";7\n"},
	{name: "CloudWatch", options: Options{Column: "requestcount"}, file: "Id,m1,m2\nStatusCode,Complete,Complete\nMessages,,\n" +
		"Full label,AWS/ApplicationELB RequestCount,AWS/EC2 CPUUtilization\nLabel,RequestCount,CPUUtilization\n2026/04/13 00:00:00,1234.5,\n2026/04/13 13:05:00,7,3\n"},
	{name: "German Excel", file: "Datum;Uhrzeit;Gr\xf6\xdfe;Notiz\r\n13.04.2026;00:00;1.234,5;\r\n13.04.2026;13:05;7;ok\r\n"},
	{name: "French Excel", file: "Heure;Charge\n13/04/2026 00:00;1\xa0234,5\n13/04/2026 13:05;7\n"},
	{name: "American Excel", file: "Time,Load,\n4/13/26 12:00 AM,\"1,234.50\",\n4/13/26 1:05 pm,7,\n"},
	{name: "names of months", file: "\"Apr 13, 2026 @ 00:00:00.000\",1234.5\n13-APR-2026 13:05,7\n"},
	{name: "a column by number", file: "0,2026-04-13 00:00,1234.5\n1,2026-04-13 13:05,7\n", options: Options{Column: "3"}},
	{name: "a column of times by title", file: "from,to,n\n2026-04-13 00:00,2026-04-14,1234.5\n2026-04-13 13:05,2026-04-14,7\n", options: Options{TimeColumn: "From"}},
	{name: "Grafana's formatted data", file: "Time,web\n2026-04-13 00:00,2.90 K\n2026-04-13 13:05,1.10 K\n", want: "04-13T00:00=2900 04-13T13:05=1100"},
	{name: "a factor before a unit", file: "Time,web\n2026-04-13 00:00,1.2345K req/s\n2026-04-13 13:05,7 req/s\n"},
	{name: "millions", file: "2026-04-13 00:00;1,5 Mil\n2026-04-13 13:05;7k\n", want: "04-13T00:00=1.5e+06 04-13T13:05=7000"},
	{name: "a unit that starts like a factor", file: "2026-04-13 00:00,1234.5 MiB\n2026-04-13 13:05,7 MiB\n"},
	{name: "spaces", file: "time load\n2026-04-13 00:00   1234.5 \r\n# later\n2026-04-13 1:05 PM 7\n"},
	{name: "uniq -c of an access log", file: "   1234 [13/Apr/2026:00:00\n      7 [13/Apr/2026:13:05\n", want: "04-13T00:00=1234 04-13T13:05=7"},
	{name: "times of an access log", file: "13/Apr/2026:02:00:00 +0200,1234.5\n[13/Apr/2026:13:05:00 +0000],7\n"},
	{name: "times of JavaScript", options: Options{Zone: zone("Asia/Tokyo")},
		file: "Mon Apr 13 2026 02:00:00 GMT+0200 (Central European Summer Time),1234.5\nMon Apr 13 2026 13:05:00 GMT+0000,7\n"},
	{name: "psql", options: Options{Column: "n"},
		file: " t | n \n---+---\n 2026-04-13 00:00:00+00 | 1234.5\n 2026-04-13 13:05:00+00 |   7\n(2 rows)\n\n"},
	{name: "mysql", file: "+---+---+\n| t | n |\n+---+---+\n| 2026-04-13 00:00 | 1234.5 |\n| 2026-04-13 13:05 | 7 |\n+---+---+\n2 rows in set (0.00 sec)\n"},
	{name: "one of several hosts", options: Options{Column: "b"},
		file: "job,host,time,value\nweb,a,2026-04-13 00:00,1\nweb,b,2026-04-13 00:00,1234.5\nweb,b,2026-04-13 13:05,7\n"},
	{name: "a zone", file: "2026-04-13 02:00,1234.5\n2026-04-13T13:05:00Z,7\n", options: Options{Zone: zone("Europe/Berlin")}},
	{name: "gaps", file: "time\tload\n2026-04-13 00:00\t\n2026-04-13 00:01\t1\n2026-04-13 00:02\tNaN\n2026-04-13 00:03\n2026-04-13 00:04\t2\n",
		want: "04-13T00:00=NaN 04-13T00:01=1 04-13T00:02=NaN 04-13T00:03=NaN 04-13T00:04=2"},
	{name: "the last row settles the first", file: "03/04/2026;1,234\n13/04/2026;1,5\n", want: "04-03T00:00=1.234 04-13T00:00=1.5"},
	{name: "flags settle all rows", file: "03/04/2026;1,234\n03/05/2026;1\n", options: Options{DateOrder: "mdy", Decimal: "point"},
		want: "03-04T00:00=1234 03-05T00:00=1"},
	{name: "dots in dates, points between commas", file: "03.04.2026,1.234\n04.04.2026,1.235\n", want: "04-03T00:00=1.234 04-04T00:00=1.235"},
	{name: "clocks are set back", options: Options{Zone: zone("Europe/Berlin")},
		file: "2026-10-25 01:00,1\n2026-10-25 01:30,2\n2026-10-25 02:00,3\n2026-10-25 02:30,4\n2026-10-25 02:00,5\n2026-10-25 03:00,6\n",
		want: "10-24T23:00=1 10-24T23:30=2 10-25T00:00=3 10-25T00:30=4 10-25T01:00=5 10-25T02:00=6"},
	{name: "clocks are set back, newest first", options: Options{Zone: zone("Europe/Berlin")},
		file: "2026-10-25 04:00,4\n2026-10-25 03:00,3\n2026-10-25 02:00,2\n2026-10-25 02:00,1\n",
		want: "10-25T00:00=1 10-25T01:00=2 10-25T02:00=3 10-25T03:00=4"},
}

func TestFilesAreReadAsPeopleSaveThem(t *testing.T) {
	for _, c := range readable {
		got, _, err := Read("f.csv", strings.NewReader(c.file), c.options)
		if c.want == "" {
			c.want = both
		}
		if err != nil || shown(got) != c.want {
			t.Errorf("%s: %s, %v; want %s", c.name, shown(got), err, c.want)
		}
	}
}

func TestWhatIsAmbiguousOrWrongIsRefusedWithItsPlace(t *testing.T) {
	berlin := Options{Zone: zone("Europe/Berlin")}
	for _, c := range []struct {
		file    string
		options Options
		want    string
	}{
		{"t,v\n03/04/2026,1\n04/04/2026,2\n", Options{}, `f.csv:2:1: "03/04/2026" is ambiguous, and no other row settles it: give --date-order dmy or mdy`},
		{"13/04/26,1\n14/04/26,2\n", Options{}, `f.csv:1:1: "13/04/26" is ambiguous, and no other row settles it: give --date-order dmy or ymd`},
		{"13/04/2026,1\n04/14/2026,2\n", Options{}, `f.csv:2:1: "04/14/2026" needs --date-order mdy, which contradicts "13/04/2026" in line 1`},
		{"13/04/2026,1\n", Options{DateOrder: "mdy"}, `f.csv:1:1: "13/04/2026" needs --date-order dmy, which contradicts --date-order mdy`},
		{"2026-04-13,5\n2026-04-14,\"1,234\"\n", Options{}, `f.csv:2:2: "1,234" is ambiguous, and no other row settles it: give --decimal point or comma`},
		{"2026-04-13;987\n2026-04-14;1.234\n", Options{}, `f.csv:2:2: "1.234" is ambiguous`},
		{"2026-04-13;1.5\n2026-04-14;1,5\n", Options{}, `f.csv:2:2: "1,5" needs --decimal comma, which contradicts "1.5" in line 1`},
		{"time,load\n2026-04-13,1,5\n", Options{}, `f.csv:2:3: the row has 3 cells, but the table has 2 columns`},
		{plain + "2026-04-14,1,234\n", Options{}, `f.csv:4:3: the row has 3 cells`},
		{plain + "2026-04-14,1.2 kB\n", Options{}, `f.csv:4:2: "1.2 kB" has another unit than "1234.5" in line 2`},
		{plain + "2026-04-14,0ops\n", Options{}, `f.csv:4:2: "0ops" has another unit`},
		{plain + "2026-04-14,-1\n", Options{}, `f.csv:4:2: the load "-1" is negative`},
		{plain + "2026-04-14,Inf\n", Options{}, `f.csv:4:2: "Inf" is not a number`},
		{plain + "2026-04-14,1e999\n", Options{}, `f.csv:4:2: "1e999" is not a number`},
		{plain + "2026-04-14,0x10\n", Options{}, `f.csv:4:2: "0x10" is not a number`},
		{plain + "2026-04-14,\"1\n2026-04-15,2\n", Options{}, `f.csv:4:2: a quote is not closed`},
		{plain + "Total,1241.5\n", Options{}, `f.csv:4:1: "Total" is not a time`},
		{plain + "########,3\n", Options{}, `f.csv:4:1: "########" is not a time`},
		{plain + "2026-04-14 10:00 CST,3\n", Options{}, `f.csv:4:1: "2026-04-14 10:00 CST" is not a time: write the zone as an offset`},
		{plain + "2026-04-13T13:05:00Z,8\n", Options{}, `f.csv:4:1: line 3 has the same time, 2026-04-13T13:05:00Z, with another load`},
		{plain + "2027-05-18T00:00:01Z,8\n", Options{}, `f.csv:4:1: a trace covers at most 400 days`},
		// A first row with a mistake is not a title.
		{"time,load\n2026-02-30,1\n2026-03-01,1\n2026-03-02,1\n", Options{}, `f.csv:2:1: "2026-02-30" is not a time`},
		{"time,load\nyesterday,1\n2026-03-01,1\n2026-03-02,1\n", Options{}, `f.csv:2:1: "yesterday" is not a time`},
		{"time,load\nbad time,1\n2026-03-01,1\n2026-03-02,1\n", Options{}, `f.csv:2:1: "bad time" is not a time`},
		{"\n\n2026-02-28,many\n2026-03-01,1\n2026-03-02,1\n", Options{}, `f.csv:3:2: "many" is not a number`},
		{"time,load\n1.77604E+12,1\n1.77604E+12,2\n", Options{}, `f.csv:2:1: "1.77604E+12" is not a time: a number must be Unix seconds`},
		{"time,load\n46125.5,1\n", Options{}, `f.csv:2:1: "46125.5" is not a time`},
		{"time,load\n2026-03-01,high\n", Options{}, `f.csv:2:2: "high" is not a number`},
		{"time,load\n2026-03-01,\n", Options{}, `f.csv:2:2: the load is empty`},
		{"1970-01-01,1\n1970-01-02,1\n", Options{}, `f.csv:1:1: "1970-01-01" is before 1971`},
		{"time,a,b\n2026-03-01,1,\n2026-03-02,1,2\n", Options{}, `f.csv:2:3: several columns have numbers: choose "a" or "b" with --column`},
		{plain, Options{Column: "cpu"}, `f.csv:1: there is no column "cpu": choose "time" or "load" with --column`},
		{"time,a,A\n2026-03-01,1,2\n", Options{Column: "a"}, `f.csv:1:3: columns 2 and 3 have the title "a": give --column the number`},
		{"from,to,n\n2026-03-01,2026-03-02,1\n", Options{}, `f.csv:2:2: several columns have times: choose "from" or "to" with --time-column`},
		{"Series;Time;Value\na;2026-03-01;1\nb;2026-03-02;1\n", Options{}, `f.csv:3:1: the file has several series: choose "a" or "b" with --column`},
		{"2026-03-29 02:30,1\n", berlin, `f.csv:1:1: the clocks of Europe/Berlin skip "2026-03-29 02:30": check --time-zone`},
		{"2026-10-25 02:30,1\n", berlin, `f.csv:1:1: the clocks of Europe/Berlin show "2026-10-25 02:30" twice`},
		{"time,load\n2026-03-01,1\n2026-03-02,\n", Options{}, `f.csv:2:2: a trace needs a load at two times or more, and this one has 1`},
		{"", Options{}, `f.csv:1:1: no row has a time and a number`},
		{plain + "2026-04-14,1e308 K\n", Options{}, `f.csv:4:2: "1e308 K" is not a number`},
		{`{"status":"success","data":{"result":[{"values":[[1776038400,"1"]]}]}}`, Options{}, `f.csv: this is JSON`},
		{"[\n  {\n    \"Timestamp\": \"2026-04-13T00:00:00Z\",\n", Options{}, `f.csv: this is JSON`},
		{"2026-04-13 00:00 +0100\n2026-04-13 00:01 +0100\n", Options{}, `f.csv:1:1: no row has a time and a number`},
		{"host,time,value\na,1776038400,1\nb,1776038407,2\na,1776038460,1\nb,1776038467,2\n", Options{}, `f.csv: the rows belong to 2 series`},
		{"query,group,time,value\nq,host:a,1776038400,1\nq,host:b,1776038400,1\nq,host:a,1776038460,2\n", Options{}, `f.csv: the rows belong to 2 series`},
		{"node_id,time,n\n1,1776038400,1\n2,1776038407,2\n1,1776038460,1\n", Options{Column: "n"}, `f.csv: the rows belong to 2 series`},
		{"PK\x03\x04", Options{}, `f.csv: this is a workbook`},
	} {
		got, _, err := Read("f.csv", strings.NewReader(c.file), c.options)
		if err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%q: %s, %v; want %s", c.file, shown(got), err, c.want)
		}
	}
}

// endless repeats a text.
type endless string

func (e endless) Read(p []byte) (int, error) { return copy(p, e), nil }

func TestAnEndlessFileIsRefused(t *testing.T) {
	_, _, err := Read("f.csv", io.MultiReader(strings.NewReader(plain), endless(strings.Repeat("\n", 1<<16))), Options{})
	if err == nil || !strings.Contains(err.Error(), "at most 10 million rows") {
		t.Error(err)
	}
}

func FuzzRead(f *testing.F) {
	for _, c := range readable {
		f.Add(c.file, c.options.Column)
	}
	f.Fuzz(func(t *testing.T, file, column string) {
		got, _, err := Read("f.csv", strings.NewReader(file), Options{Column: column, Zone: zone("Europe/Berlin")})
		if _, placed := errors.AsType[*Error](err); err != nil && !placed {
			t.Fatalf("an error without a place: %v", err)
		}
		for i, load := range got.Loads {
			if load < 0 || math.IsInf(load, 0) || i > 0 && got.Times[i] <= got.Times[i-1] || got.Times[i].Sub(got.Times[0]) > MaxSpan {
				t.Fatalf("row %d of %s", i, shown(got))
			}
		}
	})
}

func BenchmarkRead(b *testing.B) {
	for _, layout := range []string{time.RFC3339, "02.01.2006 15:04:05"} {
		var file strings.Builder
		for i := range 100_000 {
			fmt.Fprintf(&file, "%s,%d.5\n", time.Unix(1776038400+15*int64(i), 0).UTC().Format(layout), i%977)
		}
		b.Run(layout, func(b *testing.B) {
			for b.Loop() {
				if _, _, err := Read("f.csv", strings.NewReader(file.String()), Options{}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
