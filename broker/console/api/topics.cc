#include "broker/console/api/route.h"

namespace garam::console {

std::vector<Route> TopicRoutes() { return {}; }

}  // namespace garam::console
