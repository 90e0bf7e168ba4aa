apiVersion: v2
name: devart
description: A control plane for GenAI agents, inside Postgres
type: application
version: 0.13.0
appVersion: "0.13.0"
kubeVersion: ">=1.30.0-0"
