<suite name="Leases">
  <parameter name="seconds" value="5"/>
  <test name="All">
    <classes><class name="shop.LeaseTest"/></classes>
  </test>
</suite>
