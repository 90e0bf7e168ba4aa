apiVersion: v2
name: devart
description: A control plane for GenAI agents, inside Postgres
type: application
version: 0.12.0
appVersion: "0.12.0"
kubeVersion: ">=1.30.0-0"
