#include "broker/console/api/route.h"

namespace garam::console {

std::vector<Route> ClusterRoutes() { return {}; }

}  // namespace garam::console
