// The actions of each command group. Each function is defined in its group's source file.
#pragma once

#include <span>

#include "cli/garam/action.h"

namespace garam::cli {

std::span<const Action> AclActions();
std::span<const Action> BackupActions();
std::span<const Action> ClusterActions();
std::span<const Action> CompletionActions();
std::span<const Action> ConfigActions();
std::span<const Action> ConsumeActions();
std::span<const Action> DlqActions();
std::span<const Action> ExperimentActions();
std::span<const Action> GroupActions();
std::span<const Action> HealthActions();
std::span<const Action> MigrateActions();
std::span<const Action> ProduceActions();
std::span<const Action> RestoreActions();
std::span<const Action> SecurityActions();
std::span<const Action> TopicActions();
std::span<const Action> UserActions();
std::span<const Action> WhoAmIActions();

}  // namespace garam::cli
