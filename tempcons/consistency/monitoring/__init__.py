"""Watches the phases without changing them.

``monitor`` is the entry point. It records the ``curves`` of a training, whose ``validation`` estimates the final table
of ``measuring``. ``mask_images`` saves some masks for the report.
"""
