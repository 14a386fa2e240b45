"""Kubernetes without a container engine: its real control plane, and a stand-in for the kubelet with runc."""
