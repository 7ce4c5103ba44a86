<testng-results><class name="a.B"><test-method name="c" status="FAIL"><full-stacktrace>a.E</full-stacktrace></test-method></class></testng-results>
