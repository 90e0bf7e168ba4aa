# Surefire downloads its JUnit provider only when it runs tests.
setup: mvn test -Dmaven.test.failure.ignore
verify:
  tests: mvn test
