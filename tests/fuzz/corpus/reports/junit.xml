<?xml version="1.0" encoding="UTF-8"?>
<testsuites><testsuite name="pytest">
<testcase classname="shop.LogTest" name="append(String)[1]"><flakyFailure message="a &lt; b"><![CDATA[text]]></flakyFailure></testcase>
<testcase classname="tests.test_ids" name="test_start"/><testcase classname="tests.test_ids" name="test_start"/>
</testsuite></testsuites>
