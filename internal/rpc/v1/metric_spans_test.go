package v1

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/metrics"
)

func secondAt(n int) autoscaling.Time { return autoscaling.Time(1_800_000_000+n) * 1e6 }

func TestSpansCountForAsLongAsTheyHold(t *testing.T) {
	spans := []span{{secondAt(0), secondAt(45), 2}, {secondAt(45), secondAt(70), 6}, {secondAt(180), secondAt(999), 1}}
	for statistic, want := range map[autoscaling.Statistic]float64{
		autoscaling.StatisticAverage: 3, autoscaling.StatisticMinimum: 2, autoscaling.StatisticMaximum: 6,
		autoscaling.StatisticSum: 180, autoscaling.StatisticP50: 2, autoscaling.StatisticP90: 6, autoscaling.StatisticP99: 6,
	} {
		q := metrics.Query{Statistic: statistic, From: secondAt(0) + 400, To: secondAt(600), Period: time.Minute}
		points := pointsOf(spans, q, secondAt(200))
		if len(points) != 3 || points[0] != (metrics.Point{Time: secondAt(0), Value: want, Samples: 60}) ||
			points[1].Samples != 10 || points[2].Time != secondAt(180) || points[2].Samples != 20 {
			t.Errorf("%s: %+v", statistic, points)
		}
	}
}
