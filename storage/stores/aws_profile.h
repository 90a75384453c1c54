// A profile of the AWS tools' shared files, ~/.aws/config and ~/.aws/credentials.
//
// Threads: any. ReadAwsProfile reads files.
// Errors:  kInvalidConfig, without any content of a file.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "storage/stores/store_settings.h"

namespace garam::storage {

// Adds the entries of the INI section `section` to `profile`. A nested entry is named
// `PARENT.NAME`.
void AddAwsSection(std::string_view text, std::string_view section, StoreTexts& profile);

// The entries of the profile AWS_PROFILE, or else of `default`. The credentials file overrides the
// other. A missing file or profile has no entries.
absl::StatusOr<StoreTexts> ReadAwsProfile(const StoreTexts& environment);

}  // namespace garam::storage
