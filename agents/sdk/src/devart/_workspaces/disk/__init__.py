"""Scanning, packing and restoring a folder.

This package is also copied into sandboxes, so it imports only itself and the standard library.
"""
