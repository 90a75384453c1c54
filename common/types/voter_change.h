// The message with which brokers and kafka-metadata-quorum refuse to add or remove a voter.
#pragma once

namespace garam {

inline constexpr char kVoterChangeRefusal[] =
    "Garam does not add or remove controllers on request.";

}  // namespace garam
