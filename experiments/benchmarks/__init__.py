"""Measures quality and speed: of runs on real people, edited keyframes, filters, deflickering and the page."""
