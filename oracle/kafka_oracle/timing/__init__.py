"""Questions about time, put to real controllers that have outages, pauses and slow syncs."""
