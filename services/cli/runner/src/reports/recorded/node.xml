<?xml version="1.0" encoding="utf-8"?>
<testsuites>
	<testsuite name="cart" time="0.028023" disabled="0" errors="0" tests="3" failures="1" skipped="1">
		<testcase name="adds" time="0.025649" classname="test"/>
		<testcase name="rounds" time="0.000448" classname="test" failure="wrong total">
			<failure type="testCodeFailure" message="wrong total">
Error [ERR_TEST_FAILURE]: wrong total
    at async Promise.all (index 0) {
  code: 'ERR_TEST_FAILURE',
  failureType: 'testCodeFailure',
  cause: Error: wrong total
      at TestContext.&lt;anonymous> (/work/cart.test.js:1:104)
      at async Promise.all (index 0)
}
			</failure>
		</testcase>
		<testcase name="pays" time="0.000173" classname="test">
			<skipped type="skipped" message="true"/>
		</testcase>
	</testsuite>
	<!-- tests 3 -->
	<!-- suites 1 -->
	<!-- pass 1 -->
	<!-- fail 1 -->
	<!-- cancelled 0 -->
	<!-- skipped 1 -->
	<!-- todo 0 -->
	<!-- duration_ms 1051.361401 -->
</testsuites>
