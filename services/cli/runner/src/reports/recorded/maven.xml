<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="shop.CartTest" tests="3" errors="0" skipped="1" failures="1">
  <testcase name="adds" classname="shop.CartTest" time="0.01">
    <flakyFailure message="timed out" type="java.lang.AssertionError"/>
  </testcase>
  <testcase name="rounds" classname="shop.CartTest" time="0.01">
    <failure message="wrong total" type="java.lang.AssertionError">java.lang.AssertionError: wrong total</failure>
  </testcase>
  <testcase name="pays" classname="shop.CartTest" time="0">
    <skipped message="no network"/>
  </testcase>
</testsuite>
