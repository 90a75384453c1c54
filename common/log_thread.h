// Keeps a server running while its standard error blocks, as a file on a hung disk does.
#pragma once

namespace garam {

// From now on, a thread of its own writes the log. A caller still waits until its line is written,
// unless a write has blocked for 200 ms. Lines then wait in memory, and callers wait again only
// when there are 4 MiB of them. Call it once, after blocking signals and before starting other
// threads.
void StartLogThread();

}  // namespace garam
