<?xml version="1.0" encoding="utf-8"?>
<testsuites>
	<testcase name="same" time="0.000916" classname="test" file="/work/a.test.js"/>
	<testsuite name="parent" time="0.000841" disabled="0" errors="0" tests="1" failures="0" skipped="0" timestamp="2027-01-08T21:19:49.800Z" hostname="vm">
		<testcase name="kid" time="0.000182" classname="parent" file="/work/a.test.js"/>
	</testsuite>
	<testsuite name="s" time="0.000593" disabled="0" errors="0" tests="1" failures="0" skipped="0" timestamp="2027-01-08T21:19:49.801Z" hostname="vm">
		<testcase name="k" time="0.000113" classname="s" file="/work/a.test.js"/>
	</testsuite>
	<testcase name="same" time="0.001166" classname="test" file="/work/b.test.js">
		<failure type="testCodeFailure" message="no">
[Error [ERR_TEST_FAILURE]: no] {
  code: 'ERR_TEST_FAILURE',
  failureType: 'testCodeFailure',
  cause: Error: no
}
		</failure>
	</testcase>
	<!-- tests 5 -->
	<!-- suites 1 -->
	<!-- pass 3 -->
	<!-- fail 2 -->
	<!-- cancelled 0 -->
	<!-- skipped 0 -->
	<!-- todo 0 -->
	<!-- duration_ms 544.273064 -->
</testsuites>
