apiVersion: v2
name: brusio
description: A replicated key-value store that speaks the Redis protocol and HTTP
version: 0.8.0
appVersion: 0.8.0
