<?xml version="1.0" encoding="UTF-8" ?>
<testsuites name="vitest tests" tests="3" failures="1" errors="0" time="0.052395957">
    <testsuite name="cart.test.js" timestamp="2027-01-05T12:48:30.753Z" tests="3" failures="1" errors="0" skipped="1" time="0.052395957">
        <testcase classname="cart.test.js" name="cart &gt; adds" time="0.001694326">
        </testcase>
        <testcase classname="cart.test.js" name="cart &gt; rounds" time="0.027977176">
            <failure message="wrong total" type="Error">
Error: wrong total
 ❯ cart.test.js:1:63
            </failure>
        </testcase>
        <testcase classname="cart.test.js" name="cart &gt; pays" time="0">
            <skipped/>
        </testcase>
    </testsuite>
</testsuites>
