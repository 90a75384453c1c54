add_subdirectory(wire)
add_subdirectory(grpc)
add_subdirectory(streams)
add_subdirectory(zookeeper)
