setup: npm ci
verify:
  tests: npm test
