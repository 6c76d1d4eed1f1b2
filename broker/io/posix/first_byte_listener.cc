#include "broker/io/posix/first_byte_listener.h"

#include "broker/io/posix/epoll_stream.h"

namespace millrace::io::posix {

Result<std::unique_ptr<FirstByteListener>> FirstByteListener::open(Network& network, EpollEventLoop& loop,
                                                                   const Endpoint& at, Take take) {
  std::unique_ptr<FirstByteListener> made(new FirstByteListener());
  made->take_ = std::move(take);
  const auto accepted = [self = made.get()](std::unique_ptr<Stream> stream) {
    if (self->silent_.size() == kSilentMax) self->silent_.pop_front();
    self->look(self->silent_.insert(self->silent_.end(), std::move(stream)));
  };
  TRY_ASSIGN(made->listener_, network.listen(
                                  loop, at, [&loop]() -> EventLoop& { return loop; }, accepted));
  return made;
}

FirstByteListener::~FirstByteListener() = default;

void FirstByteListener::look(Silent::iterator place) {
  auto& stream = static_cast<EpollStream&>(**place);
  const Result<std::byte> first = stream.peek();
  if (!first && first.error().code == Errc::would_block) return stream.when_readable([this, place] { look(place); });
  if (first) take_(stream.release(), *first);
  silent_.erase(place);
}

}  // namespace millrace::io::posix
