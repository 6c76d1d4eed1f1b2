#pragma once

#include <array>

#include "cli/base/options.h"

// What --help prints below the options of this folder's verbs.
namespace millrace::cli {

inline constexpr std::array kAclHelp{
    VerbHelp{"acl list", R"(
The options are filters. A resource also selects the wildcards and prefixes that apply to it.

  $ millrace acl list --topic orders-eu

With `-o json`, it prints a list of `principal`, `host`, `operation`, `permission`, `resourceType`,
`resourceName` and `patternType`.
)"},
    VerbHelp{"acl add", R"(
The name `'*'` matches all resources of a type, and `--host` limits an ACL to one client address.
The command warns of a principal whose type is neither `User` nor `Group`, and of a name that no topic
can have.

  $ millrace acl add --principal User:anna --operation Read Write --topic orders- --prefixed
  $ millrace acl add --principal User:anna --operation Read --group billing
  $ millrace acl add --principal Group:analysts --operation Read --topic payments

`--producer` and `--consumer` add all ACLs that such a client needs, and `--prefixed` then applies to
each name. They do not let the client create topics.

  $ millrace acl add --principal User:anna --consumer --topic orders --group billing

With `-o json`, it prints the fields of `acl list`, and `result`.
)"},
    VerbHelp{"acl remove", R"(
The command fails if one of the ACLs is missing, unless you add `--if-exists`.

  $ millrace acl remove --principal User:anna --operation Write --topic orders- --prefixed

With `-o json`, it prints the fields of `acl list`, and `result`.
)"},
    VerbHelp{"acl check", R"(
The command applies the rules of Kafka's `StandardAuthorizer`, and shows the ACLs that decide. It
exits with code 0 for either answer, and prints the same warnings as `acl add`. For `Create` and
`Delete` on a topic, it also considers the same permission on the cluster.

  $ millrace acl check --principal User:anna --operation Write --topic orders-eu
  $ millrace acl check --principal User:anna --member-of analysts interns --operation Read --topic payments

The answer names any missing information that could reverse it:

- Without `--host`, it ignores ACLs for particular addresses.
- Without `--member-of`, it ignores ACLs for the user's groups, which only the user's OAuth token names.
- Reading `super.users` and `allow.everyone.if.no.acl.found` requires `DescribeConfigs` on the
  cluster. Apache Kafka hides their values.

With `-o json`, it prints `allowed`, `reason`, `acls`, and `unknown` for the missing information.
)"},
};

inline constexpr std::array kUserHelp{
    VerbHelp{"user list", R"(
With `-o json`, the command prints a list of `name` and `mechanisms` (a list of `mechanism` and
`iterations`).
)"},
    VerbHelp{"user set", R"(
A new user gets a SCRAM-SHA-512 password. For an existing user, the command replaces the passwords
of all its mechanisms, unless you choose one. The password is one line, and any spaces are part of
it. If a KafkaUser manages the user, change that resource instead.

  $ millrace user set anna --password-file anna.txt

With `-o json`, it prints a list of `name`, `mechanism` and `result`.
)"},
    VerbHelp{"user delete", R"(
If a KafkaUser manages the user, change that resource instead.

With `-o json`, it prints a list of `name`, `mechanism` and `result`.
)"},
    VerbHelp{"user tokens", R"(
With `-o json`, the command prints a list of `id`, `owner` and `expiryTime`.
)"},
    VerbHelp{"user expire-tokens", R"(
Only a token's owner, requester and renewers may expire it.

With `-o json`, it prints a list of `id` and `result` (`expired`).
)"},
};

inline constexpr std::array kQuotaHelp{
    VerbHelp{"quota list", R"(
With `-o json`, the command prints a list of `entity` and `quotas`. The entity has `user`,
`client-id` or `ip`, with `null` for a default.
)"},
    VerbHelp{"quota set", R"(
A quota applies to a user, a client ID, both, or an IP address; see docs/guides/quotas.md. The keys
are `producer_byte_rate`, `consumer_byte_rate`, `request_percentage` and `controller_mutation_rate`.
For addresses, the key is `connection_creation_rate`.

  $ millrace quota set --user anna --default-client-id producer_byte_rate=1000000

With `-o json`, it prints a list of `entity` and `result` (`changed`).
)"},
    VerbHelp{"quota unset", R"(
The keys and the fields of `-o json` are those of `quota set`.

  $ millrace quota unset --user anna --default-client-id producer_byte_rate
)"},
};

}  // namespace millrace::cli
