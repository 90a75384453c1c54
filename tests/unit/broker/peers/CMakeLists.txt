add_subdirectory(auth)
add_subdirectory(grpc)
add_subdirectory(streams)
add_subdirectory(wire)
