import unittest

import lease


class Lease(unittest.TestCase):
    def test_accident(self):
        lease.renew()

    def test_refusal(self):
        lease.acquire()

    def test_own(self):
        self.assertEqual({}["a"], 1)
