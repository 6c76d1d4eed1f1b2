"""A broker with TLS, SCRAM and ACLs for tests of the console. Its plain listener is for the tests' own administration."""

import unittest

from tests.console.console import Console
from tests.support.harness import free_ports
from tests.support.secure import AUTHORIZER, Keys, new_file, secure_broker

MARKUP = "<img src=x onerror='alert(1)'>&amp;\"\x1b[31m\u202e$(false)"
SHOWN_MARKUP = MARKUP.replace("\x1b", "\\u001b").replace("\u202e", "\\u202e")


class SecuredBroker(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.authority = Keys("/CN=Console test CA")
        keys = Keys("/CN=localhost", cls.authority)
        cls.tls_options = ("--tls-certificate", keys.certificate, "--tls-key", keys.key)
        cls.broker = secure_broker({"SECURE": "SASL_SSL"}, {
            "authorizer_class_name": AUTHORIZER, "super_users": "User:ANONYMOUS;User:admin", "sasl_enabled_mechanisms": "SCRAM-SHA-512",
            "ssl_keystore_location": keys.store, "ssl_keystore_type": "PEM", "transaction_partition_verification_enable": "false",
            "offsets_topic_num_partitions": 1, "transaction_state_log_num_partitions": 1, "auto_create_topics_enable": "false",
            "message_max_bytes": 11 << 20, "group_initial_rebalance_delay_ms": 0, "millrace_trash_disk_percent": 100,
            "millrace_schemas_listener": f"127.0.0.1:{free_ports(1)[0]}"})
        cls.addClassCleanup(cls.broker.remove)
        cls.broker.start()

    def console_with_login(self, *arguments):
        settings = new_file(f"security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nssl.truststore.location={self.authority.certificate}")
        console = Console("-b", self.broker.at["SECURE"], "--login", "--command-config", settings, *self.tls_options, *arguments,
                          authority=self.authority.certificate)
        self.addCleanup(console.stop)
        return console
