package autoscaling

import "time"

// WaveMemory is how long after the last wave of ends another one is in a row with it.
const WaveMemory = 30 * time.Minute

// Waves counts how often in a row machines have ended early. Machines that were rented before the last wave belong to it.
type Waves struct {
	Count int32 `cbor:"1,keyasint,omitempty"`
	Time  Time  `cbor:"2,keyasint,omitempty" time:"since"` // of the first end of the last wave
}

// End returns when the waves are forgotten.
func (w Waves) End() Time { return w.Time.Add(WaveMemory) }

// At returns the number of waves that still count.
func (w Waves) At(now Time) int32 {
	if now >= w.End() {
		return 0
	}
	return w.Count
}

// With returns the waves after the end of a machine that was rented at that time.
func (w Waves) With(rented, now Time) Waves {
	if rented < w.Time && w.At(now) > 0 {
		return w
	}
	return Waves{Count: w.At(now) + 1, Time: now}
}

// Reclaim is a zone and instance type in which a cloud has taken machines back soon after their launch.
type Reclaim struct {
	Zone  string `cbor:"1,keyasint,omitempty"`
	Type  string `cbor:"2,keyasint,omitempty"`
	Waves Waves  `cbor:"3,keyasint,omitempty"`
}

// Demotes reports whether the zone and type go last in the order of launches.
func (r Reclaim) Demotes(now Time) bool { return r.Waves.At(now) >= 2 }
