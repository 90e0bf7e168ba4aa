# Surefire downloads its JUnit provider only when it runs tests.
setup: mvn verify -Dmaven.test.failure.ignore
verify:
  tests: mvn verify
