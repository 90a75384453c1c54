#include "broker/console/api/route.h"

namespace garam::console {

std::vector<Route> DeadLetterRoutes() { return {}; }

}  // namespace garam::console
