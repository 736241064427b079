"""The kinds of layers on the face mesh. Each fits itself to a head, renders, and stores itself.

Of the other folders of compositing, it may import ``effect_settings``.
"""
