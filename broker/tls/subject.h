#pragma once

#include <string>

struct X509_name_st;

namespace millrace::tls {

// Returns the subject or issuer of a certificate as Java prints it (RFC 2253), so that ACLs from Apache Kafka match.
// The last element comes first. Only CN, L, ST, O, OU, C, STREET, DC and UID have keywords; all others are numbers with
// the encoded value, such as 1.2.840.113549.1.9.1=#1603614062.
std::string name_text(const X509_name_st& name);

}  // namespace millrace::tls
